package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"fletch/internal/base/coord/backoff"
)

// transferPause is the pause between tries to start a term while a transfer of leadership is under way, which may fail.
const transferPause = 50 * time.Millisecond

// Leading calls f in each term in which this master leads, once every entry of earlier terms is applied. f's context
// ends with the term, and the next term waits until f has returned. Leading returns when ctx ends or the replica stops.
func (r *Replica) Leading(ctx context.Context, f func(ctx context.Context, term uint64)) {
	running := r.waitStarted(ctx)
	if running == nil {
		return
	}
	for leads := false; ctx.Err() == nil && r.running() != nil; {
		if leads {
			leads = r.term(ctx, running, f)
			continue
		}
		select {
		case leads = <-running.LeaderCh():
		case <-r.stopped:
			return
		case <-ctx.Done():
		}
	}
}

// waitStarted waits until raft runs and returns it. It returns nil if raft does not start.
func (r *Replica) waitStarted(ctx context.Context) *raft.Raft {
	select {
	case <-r.started:
	case <-r.stopped:
	case <-ctx.Done():
	}
	return r.running()
}

// term runs f until the term ends. It returns whether this master leads the next term as well.
func (r *Replica) term(ctx context.Context, running *raft.Raft, f func(context.Context, uint64)) (leads bool) {
	stop := backoff.Go(ctx, func(ctx context.Context) {
		if term, ok := r.takeOver(ctx, running); ok {
			f(ctx, term)
		}
	})
	defer stop()
	select {
	case leads = <-running.LeaderCh(): // true means that leadership was lost and won again
	case <-r.stopped:
	case <-ctx.Done():
	}
	return leads
}

// takeOver waits until everything before this term is applied and has today's format, and returns the term.
//
// An earlier transfer of leadership delays this until the other side answers. In hashicorp/raft v1.7.3 such a transfer
// may also never end if the term ended during it. Then this master could never take a command as leader.
func (r *Replica) takeOver(ctx context.Context, running *raft.Raft) (term uint64, ok bool) {
	for began := time.Now(); ; {
		term = running.CurrentTerm()
		err := r.ask(ctx, func(running *raft.Raft) raft.Future { return running.Barrier(0) })
		if err == nil {
			err = r.migrate(ctx)
		}
		switch {
		case err == nil && running.CurrentTerm() == term:
			return term, true // its leader has written the barrier in this term
		case err != nil && !errors.Is(err, raft.ErrLeadershipTransferInProgress):
			return 0, false
		case err != nil && time.Since(began) > r.transferTimeout:
			r.failure.set(fmt.Errorf("raft takes no commands, because it has waited %s for a transfer of leadership", r.transferTimeout))
			return 0, false
		}
		if backoff.Sleep(ctx, transferPause) != nil {
			return 0, false
		}
	}
}

// Leader returns the leading master, as far as this one knows.
func (r *Replica) Leader() (Server, bool) {
	running := r.running()
	if running == nil {
		return Server{}, false
	}
	address, id := running.LeaderWithID()
	return Server{ID: string(id), Address: string(address)}, id != ""
}

// Term returns the current term. It is zero before Run.
func (r *Replica) Term() uint64 {
	running := r.running()
	if running == nil {
		return 0
	}
	return running.CurrentTerm()
}

// Transfer hands leadership to another master that answers. If all answer, it chooses the one with the most complete
// log. While raft waits for a paused master, it takes no commands, so only masters that answer are considered.
func (r *Replica) Transfer(ctx context.Context) error {
	others := slices.DeleteFunc(r.Servers(), func(s Server) bool { return s.ID == r.config.ID })
	short, cancel := context.WithTimeout(ctx, r.config.ElectionTimeout/2)
	reachable := r.reachable(short, others, len(others))
	cancel()
	if len(reachable) == 0 {
		return errors.New("no other master that could lead answers")
	}
	return r.translate(r.ask(ctx, func(running *raft.Raft) raft.Future {
		if len(reachable) == len(others) {
			return running.LeadershipTransfer()
		}
		return running.LeadershipTransferToServer(raft.ServerID(reachable[0].ID), raft.ServerAddress(reachable[0].Address))
	}))
}
