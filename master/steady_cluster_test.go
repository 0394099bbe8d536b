package master

import (
	"context"
	"testing"
	"time"
)

// steadyTimeout is an election timeout that outlasts the stalls of a busy machine. If a handover fails, an election still takes place
// within testTimeout.
const steadyTimeout = testTimeout / 4

// newSteadyCluster starts three masters whose leader keeps its term through a stall. It hands over when it is stopped. A test that needs an
// election, or a leader that steps down, uses newCluster.
//
// The first election would take as long as steadyTimeout. So one master starts with a short timeout, wins, hands over, and restarts with
// the long one.
func newSteadyCluster(t *testing.T, changes ...func(*Config)) *cluster {
	t.Helper()
	timeouts := func(config *Config) {
		config.ElectionTimeout = steadyTimeout
		if config.ID == "m3" {
			config.ElectionTimeout = 300 * time.Millisecond
		}
	}
	c := newCluster(t, 3, append(changes, timeouts)...)

	starter := c.masters[2]
	eventually(t, "a master with the long timeout leads", func() bool {
		if c.leader() != starter {
			return true
		}
		if err := starter.master.replica.Transfer(t.Context()); err != nil {
			t.Logf("hand over: %v", err)
		}
		return false
	})
	starter.stop()
	starter.config.ElectionTimeout = steadyTimeout
	c.start(starter)
	eventually(t, "all masters follow the leader", c.settled)
	t.Cleanup(c.removeFollowers)
	return c
}

// settled reports whether all masters know the leader and answer its calls.
func (c *cluster) settled() bool {
	leader := c.leader()
	for _, m := range c.masters {
		if known, _ := m.master.replica.Leader(); known.ID != leader.config.ID {
			return false
		}
		if m != leader && leader.master.ping(c.t.Context(), m.config.Listen) == nil {
			return false
		}
	}
	return true
}

// removeFollowers makes the leader its own quorum, so that the masters can stop in any order. A leader that has lost its quorum would wait
// the whole election timeout for its last commands.
func (c *cluster) removeFollowers() {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	eventually(c.t, "the leader is the only member", func() bool {
		leader := c.leader().master
		for _, s := range leader.replica.Servers() {
			if s.ID == leader.config.ID {
				continue
			}
			if err := leader.replica.Remove(ctx, s.ID); err != nil { // a stopped master has to go first
				c.t.Log(err)
			}
		}
		return len(leader.replica.Servers()) == 1
	})
}
