package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"fletch/fault"
)

const (
	dialTimeout   = 2 * time.Second  // for a member that is not needed, or will be asked again
	checkTimeout  = 10 * time.Second // for a member whose silence fails a user's command; it may only be busy
	changeTimeout = 10 * time.Second // for an earlier change of the members
)

// Servers returns the members of the cluster, in the order in which they were added. It returns none before Run.
func (r *Replica) Servers() []Server {
	running := r.running()
	if running == nil {
		return nil
	}
	var servers []Server
	for _, s := range running.GetConfiguration().Configuration().Servers {
		servers = append(servers, Server{ID: string(s.ID), Address: string(s.Address)})
	}
	return servers
}

// Joined waits until the log is read. It returns whether this replica is a member of a cluster that knows its current
// address. If its address has changed, the others must be told.
func (r *Replica) Joined(ctx context.Context) bool {
	if r.waitStarted(ctx) == nil {
		return false
	}
	members := r.Servers()
	moved := slices.ContainsFunc(members, func(s Server) bool { return s.ID == r.config.ID && s.Address != r.config.Address })
	return len(members) > 0 && !moved
}

// Add adds a running master that has an empty directory and no Bootstrap. If the master is a member already and has
// moved, Add records its new address. The error has class fault.Permanent if this member would make the cluster less
// available.
func (r *Replica) Add(ctx context.Context, s Server) error {
	if err := r.canChange(); err != nil {
		return err
	}
	after := slices.DeleteFunc(r.Servers(), func(old Server) bool { return old.ID == s.ID })
	for _, old := range after {
		if old.Address == s.Address {
			return fault.WithClass(fault.Permanent, fmt.Errorf("master %s has the address %s already", old.ID, old.Address))
		}
	}
	if err := r.checkReachable(ctx, s); err != nil {
		return fault.WithClass(fault.Permanent, fmt.Errorf("add master %s: %w; start it first, with an empty directory", s.ID, err))
	}
	if err := r.checkQuorum(ctx, append(after, s)); err != nil {
		return fault.WithClass(fault.Permanent, fmt.Errorf("add master %s: %w", s.ID, err))
	}
	return r.change(ctx, func(running *raft.Raft) raft.Future {
		return running.AddVoter(raft.ServerID(s.ID), raft.ServerAddress(s.Address), 0, changeTimeout)
	})
}

// Remove removes a master from the cluster. A leader that is asked to remove itself first transfers leadership, and
// refers the caller to the new leader. The error has class fault.Permanent if the cluster could not continue without
// the master.
func (r *Replica) Remove(ctx context.Context, id string) error {
	if err := r.canChange(); err != nil {
		return err
	}
	before := r.Servers()
	after := slices.DeleteFunc(slices.Clone(before), func(s Server) bool { return s.ID == id })
	if len(after) == len(before) {
		return fault.WithClass(fault.Permanent, fmt.Errorf("the cluster has no master %s", id))
	}
	if err := r.checkQuorum(ctx, after); err != nil {
		return fault.WithClass(fault.Permanent, fmt.Errorf("remove master %s: %w", id, err))
	}
	if id == r.config.ID {
		if err := r.Transfer(ctx); err != nil {
			return fmt.Errorf("hand over leadership before master %s is removed: %w", id, err)
		}
		return r.translate(raft.ErrNotLeader)
	}
	return r.change(ctx, func(running *raft.Raft) raft.Future {
		return running.RemoveServer(raft.ServerID(id), 0, changeTimeout)
	})
}

// canChange returns an error on a follower, because only the leader knows enough to check a change.
func (r *Replica) canChange() error {
	if running := r.running(); running == nil || running.State() != raft.Leader {
		return r.translate(raft.ErrNotLeader)
	}
	return nil
}

// change changes the members.
func (r *Replica) change(ctx context.Context, question func(*raft.Raft) raft.Future) error {
	err := r.ask(ctx, question)
	switch {
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return errors.New("another change of the masters has not finished: try again later")
	case err == nil, errors.Is(err, ErrUnknown), errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost),
		errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrRaftShutdown):
		return r.translate(err)
	}
	return fault.WithClass(fault.Permanent, err) // raft has checked the members and refused them
}

// checkReachable returns why a member can't be reached at its address, or nil.
func (r *Replica) checkReachable(ctx context.Context, s Server) error {
	conn, id, err := r.stream.dial(ctx, s.Address, checkTimeout)
	if err != nil {
		return err
	}
	if id != s.ID {
		err = fmt.Errorf("the master at %s is %s", s.Address, id)
	}
	return errors.Join(err, conn.Close())
}

// checkQuorum returns an error if too few of the members answer. A quorum of them has to agree to the change itself.
func (r *Replica) checkQuorum(ctx context.Context, members []Server) error {
	need := len(members)/2 + 1
	if have := len(r.reachable(ctx, members, need)); have < need {
		return fmt.Errorf("the cluster could not continue: %d of its %d masters would answer, and %d are needed", have, len(members), need)
	}
	return nil
}

// reachable returns the members that this master can reach at their addresses. Once enough have answered, it waits only briefly for the others.
func (r *Replica) reachable(ctx context.Context, members []Server, enough int) (reachable []Server) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answer := make([]bool, len(members))
	var answers atomic.Int64
	var checks sync.WaitGroup
	for i, s := range members {
		checks.Go(func() {
			answer[i] = s.ID == r.config.ID || r.checkReachable(ctx, s) == nil
			if answer[i] && answers.Add(1) == int64(enough) {
				time.AfterFunc(dialTimeout, cancel) // a healthy master would log a connection that ends at once
			}
		})
	}
	checks.Wait()
	for i, s := range members {
		if answer[i] {
			reachable = append(reachable, s)
		}
	}
	return reachable
}
