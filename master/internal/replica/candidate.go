package replica

import (
	"time"

	"github.com/hashicorp/raft"
)

// watchCandidate makes this master forget a leader while it stands for election, until the stream is shut down.
//
// A master that was told to take over stays a candidate if another one wins its term, but raft still records that
// leader. If the leader then dies, the candidate keeps naming it and refuses its vote to all others. If its own log is
// too old to be elected, no master is ever elected.
func (n *node) watchCandidate() {
	ticks := time.NewTicker(n.config.ElectionTimeout)
	defer ticks.Stop()
	for {
		select {
		case <-ticks.C:
		case <-n.stream.ctx.Done():
			return
		}
		if n.raft.State() != raft.Candidate {
			continue
		}
		if _, leader := n.raft.LeaderWithID(); leader != "" && string(leader) != n.config.ID {
			n.forgetLeader()
		}
	}
}

// forgetLeader sends this master's own raft a message that turns a candidate into a follower without a leader: it seems
// to come from a leader of the current term without a name. If the term has a leader, its next heartbeat names it
// again.
func (n *node) forgetLeader() {
	self, address := raft.ServerID(n.config.ID), raft.ServerAddress(n.config.Address)
	message := raft.AppendEntriesRequest{ProtocolVersion: raft.ProtocolVersionMax, Term: n.raft.CurrentTerm()}
	if err := n.transport.NetworkTransport.AppendEntries(self, address, &message, new(raft.AppendEntriesResponse)); err != nil {
		n.config.Log.Warn("this master still names a former leader, trying again to forget it", "why", err)
	}
}
