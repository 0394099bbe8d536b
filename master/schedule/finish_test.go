package schedule

import (
	"testing"

	"fletch/master/state"
)

// TestFinish gives the slot of an attempt that waits for its commit to the same job's next task, and frees it only once.
func TestFinish(t *testing.T) {
	m, s := state.New(), New()
	s.Put(Worker{ID: "w1", Slots: 2})
	args := Args{Term: 1}
	assign := func() Decision {
		args.Next += 100
		return s.Assign(m.Active(), args)
	}
	addJob(t, m, "a", 9)
	addJob(t, m, "b", 9)
	first := assign()
	wantStarts(t, first, "a0:w1 b0:w1")
	finished := first.Starts[1].Attempt
	s.Finish(finished)
	s.Finish(finished)
	wantStarts(t, assign(), "b1:w1")
	commit(t, m, finished, args.Now)
	s.End(finished)
	wantStarts(t, assign(), "")
	if running := s.queues["a"].running + s.queues["b"].running; running != 2 || s.Filled() != 2 {
		t.Errorf("%d tasks fill %d slots", running, s.Filled())
	}
}
