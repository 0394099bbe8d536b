package replica

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// A leader that hears of its successor by a heartbeat must not write a command under the successor's term. It would
// take that entry for the successor's own, and keep it.
func TestHeartbeatOvertakesCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.must(submitOf("before", 1))
		old := c.leader()
		for _, m := range c.followers() {
			c.stop(m.ID)
		}
		synctest.Wait()
		running := old.replica.running()
		if running.State() != raft.Leader {
			t.Fatal("the leader has stepped down too early")
		}
		last := running.LastIndex()
		next := newPeer(t, "next", old, running.CurrentTerm()+1)
		for index := uint64(1); index <= last; index++ {
			entry := new(raft.Log)
			if err := old.replica.mu.disk.GetLog(index, entry); err != nil {
				t.Fatal(err)
			}
			next.log = append(next.log, entry)
		}

		next.heartbeat()
		if err := old.replica.Apply(c.context(), submitOf("overtaken", 1))[0].Err; err == nil {
			t.Error("a command is committed without a quorum")
		}
		next.grow(last+1).send(last, last+1, last+1)
		next.expectState(last + 1)
	})
}

// A heartbeat reaches raft, and only a leader that has no known successor is confirmed.
func TestHeartbeatOfAFormerLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, m := newFollower(t)
		old := newPeer(t, "old", m, 2)
		next := old.successor("next", 0)
		for _, p := range []*peer{old, old, next} {
			if !p.heartbeat() {
				t.Errorf("the heartbeat of term %d is refused", p.term)
			}
			synctest.Wait()
		}
		if old.heartbeat() {
			t.Error("a former leader is confirmed")
		}
		synctest.Wait()
		if leader, _ := m.replica.Leader(); leader.ID != "next" {
			t.Errorf("the master follows %q", leader.ID)
		}
	})
}

// A leader reads its commit index later than the entries that it sends, so the index may lie beyond them.
func TestCommitBeyondTheMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, m := newFollower(t)
		old := newPeer(t, "old", m, 2).grow(3)
		old.send(0, 3, 1)
		next := old.successor("next", 2).grow(3)
		next.send(2, 2, 3)
		next.expectState(2)
		next.send(2, 3, 3)
		next.expectState(3)
	})
}

// A snapshot that comes late takes away neither state nor entries that the master has acknowledged.
func TestSnapshotOfKnownEntries(t *testing.T) {
	for name, applied := range map[string]uint64{"applied": 6, "only stored": 2} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, m := newFollower(t)
				leader := newPeer(t, "leader", m, 2).grow(9)
				leader.send(0, 8, applied)
				leader.sendSnapshot(4)
				leader.expectState(applied)
				c.restart(m.ID)
				leader = leader.successor("next", 9)
				leader.send(8, 9, 9)
				leader.expectState(9)
			})
		})
	}
}

// A leader may send what the master has only in a later snapshot.
func TestMessagesBeforeTheSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, m := newFollower(t)
		leader := newPeer(t, "leader", m, 2).grow(9)
		leader.sendSnapshot(6)
		leader.send(3, 5, 5) // the log is empty
		leader.send(5, 7, 7)
		leader.sendSnapshot(3)
		leader.expectState(7)
		leader.send(3, 9, 9)
		leader.expectState(9)
	})
}
