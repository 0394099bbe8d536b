package lead

import (
	"testing"

	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/view"
	"fletch/master/state"
)

// TestUsage adds up the totals of two workers, of which one begins to count again.
func TestUsage(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(&api.Hello{Id: "w1", Slots: 1}), w.connect(&api.Hello{Id: "w2", Slots: 1})
	w.pass(lostAfter)
	w.submit("a", 2, state.Settings{})
	report := func(p *peer, job string, seconds, peak int64) {
		p.say(&api.Heartbeat{Jobs: []*api.JobUsage{{Job: job, CpuNanos: seconds * 1e9, PeakBytes: peak}}})
	}
	report(one, "a", 1, 100)
	report(one, "a", 3, 200)
	report(one, "other", 50, 5000)
	report(two, "a", 10, 40)
	report(two, "a", 2, 30)
	if used := w.leader.FinalUsage(state.Cancel{Job: "a"}); used.Usage.CPU.Seconds() != 15 {
		t.Errorf("before a cancellation, %+v is recorded, want 15 s", used)
	}
	w.finishAll(one, two)
	if j := view.Job(w.job("a"), nil, w.now); j.CPUSeconds != 15 || j.PeakMemoryBytes != 240 {
		t.Errorf("%v s and %d bytes, want 15 and 240", j.CPUSeconds, j.PeakMemoryBytes)
	}
}
