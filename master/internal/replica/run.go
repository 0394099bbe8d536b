package replica

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"fletch/internal/base/coord/backoff"
	"fletch/master/state"
)

// Run serves until ctx ends, and then returns nil. An error means that this replica can't be trusted with the log any
// more. Then the process must exit, because parts of raft may have been left behind. Run may be called once.
func (r *Replica) Run(ctx context.Context) error { return r.run(ctx, openLog) }

func (r *Replica) run(ctx context.Context, open func(Config, *failure) (store, error)) error {
	err := r.runNode(ctx, open)
	if err != nil {
		err = r.withAdvice(err)
	}
	return errors.Join(err, r.directory.close())
}

func (r *Replica) runNode(ctx context.Context, open func(Config, *failure) (store, error)) error {
	defer close(r.stopped)
	// This comes first, because it removes an unfinished snapshot, whose space the log may need.
	files, err := openSnapshots(filepath.Join(r.config.Dir, snapshotDir), r.config.reserve)
	if err != nil {
		return fmt.Errorf("open the snapshots: %w", err)
	}
	if err := r.directory.raiseFormat(r.config.reserve); err != nil {
		return fmt.Errorf("write the replica's identity: %w", err)
	}
	log, err := open(r.config, r.failure)
	if err != nil {
		return fmt.Errorf("open the log: %w", err)
	}
	n := newNode(r, log)
	if err := n.boot(files); err != nil {
		return errors.Join(err, n.stop())
	}
	return errors.Join(r.serve(ctx, n), n.stop())
}

// serve lets others use raft until ctx ends or something fails.
func (r *Replica) serve(ctx context.Context, n *node) error {
	r.mu.Lock()
	r.mu.raft, r.mu.disk, r.mu.replays = n.raft, n.disk, n.replays
	r.mu.Unlock()
	close(r.started)

	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	var work sync.WaitGroup
	work.Go(func() {
		r.committer.run(inner, n.raft, func(f raft.Future) error {
			return r.ask(context.WithoutCancel(ctx), func(*raft.Raft) raft.Future { return f })
		})
	})
	work.Go(func() { r.takeSnapshots(inner) })
	// A failure may come at any time up to the end, and leave calls of raft waiting forever.
	unwatch := context.AfterFunc(r.failure.context, n.halt)
	defer unwatch()
	select {
	case <-ctx.Done():
		r.handOver(n.raft)
	case <-r.failure.context.Done():
	}
	cancel()
	work.Wait()
	r.snapshotIfIdle(context.WithoutCancel(ctx))

	r.mu.Lock()
	r.mu.raft = nil
	r.mu.Unlock()
	if err := r.failure.cause(); err != nil {
		return err
	}
	return within(r.config.WriteDeadline, "questions to raft", func() error {
		r.requests.Wait()
		return nil
	})
}

// handOver makes another master the leader at once, which is faster than an election.
func (r *Replica) handOver(running *raft.Raft) {
	if running.State() != raft.Leader || len(r.Servers()) < 2 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), r.config.ElectionTimeout)
	defer cancel()
	if err := r.Transfer(ctx); err != nil {
		r.config.Log.Debug("no other master takes over immediately", "why", err)
	}
}

// takeSnapshots takes a snapshot whenever the log has grown enough.
func (r *Replica) takeSnapshots(ctx context.Context) {
	for {
		select {
		case <-r.machine.growth.due:
		case <-ctx.Done():
			return
		}
		for !r.takeSnapshot(ctx) {
			if backoff.Sleep(ctx, r.machine.growth.limits.retry) != nil {
				return
			}
		}
	}
}

// takeSnapshot returns true if the state has a snapshot now, or ctx has ended.
func (r *Replica) takeSnapshot(ctx context.Context) bool {
	err := r.ask(ctx, func(running *raft.Raft) raft.Future {
		config := running.ReloadableConfig()
		config.TrailingLogs = r.machine.growth.trailing(r.config.reserve.measure().tight())
		if err := running.ReloadConfig(config); err != nil {
			r.config.Log.Warn("could not set how many entries the log keeps", "why", err)
		}
		return running.Snapshot()
	})
	taken := err == nil || errors.Is(err, raft.ErrNothingNewToSnapshot) || ctx.Err() != nil
	r.machine.growth.tried(taken)
	if !taken {
		r.config.Log.Warn("could not write a snapshot of the state, so the log keeps growing", "why", err)
	}
	return taken
}

// snapshotIfIdle takes a last snapshot if all jobs have ended. The next start then applies no entry.
func (r *Replica) snapshotIfIdle(ctx context.Context) {
	idle := false
	r.Read(func(m *state.Machine) { idle = m.HasJobs() && len(m.Active()) == 0 })
	if !idle || r.failure.cause() != nil || !r.machine.growth.unsaved() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.config.WriteDeadline)
	defer cancel()
	if r.takeSnapshot(ctx); ctx.Err() != nil {
		r.config.Log.Warn("could not write a last snapshot in time", "limit", r.config.WriteDeadline)
	}
}

// withAdvice adds to an error what an operator can do.
func (r *Replica) withAdvice(err error) error {
	err = fmt.Errorf("replica in %s: %w", r.config.Dir, err)
	switch {
	case errors.Is(err, errDamaged), errors.Is(err, wal.ErrCorrupt):
		return fmt.Errorf("%w; the other masters have the same state: move the directory away, and add this master again under a new ID", err)
	case isFull(err):
		return fmt.Errorf("%w; no data is lost: free disk space, and start this master again", err)
	}
	return err
}

// within runs f, but gives up after a limit, because f may hang with the disk.
func within(limit time.Duration, what string, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-time.After(limit):
		return fmt.Errorf("%s did not finish within %s", what, limit)
	}
}
