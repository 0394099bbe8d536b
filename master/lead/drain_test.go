package lead

import (
	"testing"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// TestPausing ends the process of a worker that has finished half of the first stage and runs an attempt. The attempt
// runs elsewhere at once and does not count as failed. The finished work is back with the next process. If none starts
// in time, it runs elsewhere.
func TestPausing(t *testing.T) {
	for name, back := range map[string]bool{"back in time": true, "gone": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			one, two := w.connect(&api.Hello{Id: "w1", Slots: 2}), w.connect(&api.Hello{Id: "w2", Slots: 2})
			w.submit("a", 4, state.Settings{MaxRetryable: 1})
			one.finish(1, nil)
			one.say(&api.Heartbeat{Leaving: true})
			two.finish(1, nil)
			one.say(&api.Heartbeat{Leaving: true, Kept: true})
			w.settle()
			if !one.released || len(two.started) != 2 {
				t.Errorf("it may end: %v; the other worker runs %d attempts, want one more", one.released, len(two.started))
			}
			w.refuse["w1:1"] = true
			one.leave()
			w.pass(lostAfter - TickInterval)
			if worker, _ := w.machine.Worker("w1"); worker.Lost {
				t.Fatal("its next process had no time to come")
			}
			if back {
				again := w.connect(&api.Hello{Id: "w1", Slots: 2, Epoch: one.epoch})
				w.finishAll(again, two)
			} else {
				w.pass(2 * TickInterval)
				w.finishAll(two)
			}
			w.wantSucceeded("a")
			if lost := w.job("a").Stages[0].Failed; (lost == 0) != back || w.ended[failed] > 0 {
				t.Errorf("%d finished tasks were lost, attempts ended %v", lost, w.ended)
			}
		})
	}
}
