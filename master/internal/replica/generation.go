package replica

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"fletch/master/state"
)

// generation tells a restored cluster from the one that it replaces, which has the same name and secret, and often the same IDs and addresses. Raft
// would mix up their logs, so masters of different generations refuse each other.
//
// The number is zero until a restore. It spreads with the preamble: a master adopts a higher one if it has nothing to lose.
type generation struct {
	number  atomic.Uint64
	raising sync.Mutex
	blank   func() bool        // whether this master has nothing to lose
	store   func(uint64) error // makes the number durable
}

// admit returns nil if this master is in a generation, or has just moved to it.
func (g *generation) admit(theirs uint64) error {
	g.raising.Lock()
	defer g.raising.Unlock()
	switch own := g.number.Load(); {
	case theirs == own:
		return nil
	case theirs < own:
		return errors.New("the cluster was restored from a backup, and the calling master is from before that: unless its directory is new, stop it and empty the directory")
	case !g.blank():
		return errors.New("the cluster was restored from a backup, and the called master is from before that: unless its directory is new, stop it and empty the directory")
	}
	if err := g.store(theirs); err != nil {
		return fmt.Errorf("store the cluster's generation: %w", err)
	}
	g.number.Store(theirs)
	return nil
}

// blank reports whether the replica is known to have had no job. That is unknown while its log waits to be applied.
func (r *Replica) blank() (blank bool) {
	if running := r.running(); running != nil && (running.LastIndex() <= firstEntries || r.Replayed()) {
		r.Read(func(m *state.Machine) { blank = !m.HasJobs() })
	}
	return blank
}

// Generation returns the generation of this master; zero unless its cluster was restored.
func (r *Replica) Generation() uint64 { return r.stream.generation.number.Load() }

// Renew moves all members to a new generation. They must all be running: one that is down may return with the old cluster's directory.
func (r *Replica) Renew(ctx context.Context, now time.Time) error {
	if err := r.checkAllReachable(ctx); err != nil {
		return err
	}
	g := &r.stream.generation
	if err := g.admit(max(uint64(now.UnixNano()), g.number.Load()+1)); err != nil {
		return err
	}
	return r.checkAllReachable(ctx) // the preamble tells them
}

func (r *Replica) checkAllReachable(ctx context.Context) error {
	for _, s := range r.Servers() {
		if s.ID == r.config.ID {
			continue
		}
		if err := r.checkReachable(ctx, s); err != nil {
			return fmt.Errorf("a restore needs all masters: start %s with an empty directory, or remove it: %w", s.ID, err)
		}
	}
	return nil
}
