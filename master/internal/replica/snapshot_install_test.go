package replica

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// A former leader's entries may end before, at or after the snapshot that replaces them.
func TestSnapshotOverConflictingEntries(t *testing.T) {
	const snapshot = 5
	for _, last := range []uint64{snapshot - 1, snapshot, snapshot + 3} {
		for _, restarts := range []bool{false, true} {
			t.Run(fmt.Sprintf("last=%d,restarts=%t", last, restarts), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c, m := newFollower(t)
					old := newPeer(t, "old", m, 2).grow(last)
					old.send(0, last, 2)
					next := old.successor("next", 2).grow(snapshot + 2)
					next.sendSnapshot(snapshot)
					if restarts {
						c.restart(m.ID)
						next = next.successor("third", snapshot+2)
					}
					next.send(snapshot, snapshot, snapshot+2)
					next.expectState(snapshot)
					next.send(snapshot, snapshot+2, snapshot+2)
					next.expectState(snapshot + 2)

					// As a leader, the master would send these entries to a follower.
					for index := uint64(3); index <= snapshot; index++ {
						if err := m.replica.mu.disk.GetLog(index, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
							t.Errorf("entry %d of the former leader is still in the log: %v", index, err)
						}
					}
				})
			})
		}
	}
}
