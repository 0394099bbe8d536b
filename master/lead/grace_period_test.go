package lead

import (
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// TestStallKeepsGracePeriod stalls a new leader before the worker has reported what it runs.
func TestStallKeepsGracePeriod(t *testing.T) {
	for _, stall := range []time.Duration{maxGracePeriod - TickInterval, 3 * maxGracePeriod} {
		w := newWorld(t)
		w.connect(&api.Hello{Id: "w1", Slots: 4})
		w.submit("a", 9, state.Settings{})
		w.lead()
		w.now = w.now.Add(stall)
		if w.pass(maxGracePeriod / 2); w.leader.Informed() {
			t.Errorf("after a stall of %v, the leader schedules without waiting for the worker", stall)
		}
		if w.pass(maxGracePeriod); !w.leader.Informed() {
			t.Errorf("after a stall of %v, the grace period does not end", stall)
		}
	}
}
