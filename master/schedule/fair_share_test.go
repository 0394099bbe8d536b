package schedule

import (
	"testing"
	"time"

	"fletch/fault"
	"fletch/master/state"
)

// TestExtraAttempts adds jobs to a cluster that a large one fills.
func TestExtraAttempts(t *testing.T) {
	m, s := state.New(), New()
	s.Put(Worker{ID: "w1", Slots: 2})
	s.Put(Worker{ID: "w2", Slots: 2})
	args := Args{Term: 1, Excluded: map[string]map[string]bool{"c": {"w1": true}}}
	assign := func(want string) Decision {
		t.Helper()
		args.Next += 100
		d := s.Assign(m.Active(), args)
		if wantStarts(t, d, want); len(d.Stops) > 0 {
			t.Errorf("it stops %v", d.Stops)
		}
		return d
	}
	addJob(t, m, "a", 9)
	large := assign("a0:w1 a1:w2 a2:w1 a3:w2")
	addJob(t, m, "b", 9)
	assign("b0:w1 b1:w2")
	addJob(t, m, "c", 9)
	assign("c0:w2")
	if running, pending := s.TasksOf("b"); running != 2 || pending != 7 {
		t.Errorf("%d tasks run, and %d wait", running, pending)
	}

	commit(t, m, large.Starts[0].Attempt, args.Now)
	s.End(large.Starts[0].Attempt)
	assign("") // w1 is full, and all jobs have their share
}

// TestExtraAfterFailure checks that only a task that may have had to give way waits for a slot.
func TestExtraAfterFailure(t *testing.T) {
	for class, want := range map[fault.Class]string{fault.Retryable: "b0:w1", fault.Interrupted: ""} {
		m, s, now := state.New(), New(), time.Unix(1000, 0)
		s.Put(Worker{ID: "w1", Slots: 1})
		addJob(t, m, "a", 9)
		addJob(t, m, "b", 9)
		extra := s.Assign(m.Active(), Args{Now: now, Term: 1}).Starts[1].Attempt
		mustApply(t, m, state.Fail{Attempt: extra, Class: class, Worker: "w1", Epoch: epochOf(m, "w1"), At: now})
		s.End(extra)
		wantStarts(t, s.Assign(m.Active(), Args{Now: now.Add(time.Second), Term: 1, Next: 10}), want)
		wantStarts(t, Assign(m.Active(), []Worker{{ID: "w2", Slots: 1, NoExtra: true}}, Args{Term: 2}), "a0:w2")
	}
}

func TestPriorities(t *testing.T) {
	for _, first := range []bool{false, true} { // whether the low priority has filled the cluster before
		m, s := state.New(), New()
		s.Put(Worker{ID: "w1", Slots: 10})
		submit(t, m, "low", addChain(nil), 50, state.Settings{Priority: -1})
		if first {
			s.Assign(m.Active(), Args{Term: 1})
		}
		submit(t, m, "high", addChain(nil), 50, state.Settings{Priority: 1})
		high := 0
		for _, start := range s.Assign(m.Active(), Args{Term: 1, Next: 100}).Starts {
			if start.Attempt.Job == "high" && start.Extra == first {
				high++
			}
		}
		if high != 8 {
			t.Errorf("full before: %v: the job with four times the share starts %d of 10", first, high)
		}
	}
}
