package master

import (
	"context"
	"time"

	"fletch/master/internal/replica"
)

// confirmedLeader is like leader, for linearizable reads: the state that is read after it returns includes every command
// that was acknowledged before the call.
//
// A master that was paused or cut off may have a successor without knowing it. So a quorum has to confirm that it is
// still in this master's term. A successor would have been elected by a quorum as well. The two quorums have a master
// in common, and a master that has voted for a successor is in a later term. Raft's own VerifyLeader is not enough: it
// also counts answers to older questions, which wait for a master that was paused.
//
// The time limit is long, because a slow answer from a busy machine does not mean that leadership is lost. If it is lost,
// the wait ends sooner, with the term: Raft makes a leader step down if it can't reach a quorum.
func (m *Master) confirmedLeader(ctx context.Context) (*leader, error) {
	l, err := m.leader()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	if !m.confirm(ctx, l.term) {
		return nil, m.notLeader()
	}
	return l, nil
}

// confirm reports whether a quorum is still in a term.
func (m *Master) confirm(ctx context.Context, term uint64) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	members := m.replica.Servers()
	answers := make(chan bool) // one from each member
	for _, s := range members {
		go func() { answers <- m.termOf(ctx, s) == term }()
	}
	confirmed, quorum := 0, len(members)/2+1
	for range members {
		if <-answers {
			confirmed++
		}
		if confirmed == quorum {
			cancel() // the other answers are not needed
		}
	}
	return confirmed >= quorum
}

// termOf returns a master's current term, or zero.
func (m *Master) termOf(ctx context.Context, s replica.Server) uint64 {
	if s.ID == m.config.ID {
		return m.replica.Term()
	}
	if reply := m.ping(ctx, s.Address); reply.GetId() == s.ID && reply.GetCluster() == m.config.Cluster {
		return reply.GetTerm()
	}
	return 0
}
