package schedule

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// addCalls submits a job whose stage 1 makes calls in some tasks, and is runnable.
func addCalls(t fataler, m *state.Machine, id string, tasks int) {
	nodes := addChain(nil, tasks, 4)
	nodes[1].Calls = &plan.Calls{Concurrency: tasks}
	submit(t, m, id, nodes, 1, state.Settings{})
	commit(t, m, state.AttemptID{Job: id, StageAttempt: m.Job(id).Stages[0].Task(0).StageAttempt, Term: 1, Number: 1}, time.Time{})
}

func wantStarts(t *testing.T, d Decision, want string) {
	t.Helper()
	var starts []string
	for _, s := range d.Starts {
		starts = append(starts, fmt.Sprintf("%s%d:%s", s.Attempt.Job, s.Attempt.Task, s.Worker))
	}
	if got := strings.Join(starts, " "); got != want {
		t.Errorf("it starts %q, want %q", got, want)
	}
}

func TestCallsFillNoSlot(t *testing.T) {
	m, s := state.New(), New()
	for id, slots := range map[string]int{"w0": 0, "w1": 1, "w2": 1, "w3": 1} {
		s.Put(Worker{ID: id, Slots: slots})
	}
	args := Args{Term: 1, Excluded: map[string]map[string]bool{"c": {"w3": true}}}
	assign := func() Decision {
		args.Next += 100
		return s.Assign(m.Active(), args)
	}
	addCalls(t, m, "a", 4)
	first := assign()
	wantStarts(t, first, "a0:w1 a1:w2 a2:w3 a3:w1")
	addJob(t, m, "b", 9)
	wantStarts(t, assign(), "b0:w1 b1:w2 b2:w3")
	addCalls(t, m, "c", 3)
	wantStarts(t, assign(), "c0:w2 c1:w1 c2:w2")

	// A task that has failed waits, and then goes elsewhere. Neither depends on a free slot, and its end frees none.
	failed := first.Starts[1]
	mustApply(t, m, state.Fail{Attempt: failed.Attempt, Worker: "w2", Epoch: epochOf(m, "w2"), Message: "broken", At: args.Now})
	s.End(failed.Attempt)
	d := assign()
	wantStarts(t, d, "")
	args.Now = d.Wake
	wantStarts(t, assign(), "a1:w3")
	if s.Filled() != 3 {
		t.Errorf("%d slots are filled", s.Filled())
	}
}

func TestCallsWaitForWorker(t *testing.T) {
	m, s := state.New(), New()
	addCalls(t, m, "a", 2)
	s.Put(Worker{ID: "w1"})
	wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 10}), "")
	s.SetSlots("w1", 1)
	wantStarts(t, s.Assign(m.Active(), Args{Term: 1, Next: 10}), "a0:w1 a1:w1")
}

// TestAdoptedCalls checks that attempts of another leader fill no slot either, and don't count in their job's share.
func TestAdoptedCalls(t *testing.T) {
	m := state.New()
	nodes := addChain(addChain(nil, 2))
	nodes[1].Calls = &plan.Calls{Concurrency: 2}
	submit(t, m, "a", nodes, 1, state.Settings{})
	w := Worker{ID: "w1", Slots: 1}
	commit(t, m, Assign(m.Active(), []Worker{{ID: "w1", Slots: 2}}, Args{Term: 1, Next: 1}).Starts[1].Attempt, time.Time{})
	for _, s := range Assign(m.Active(), []Worker{w}, Args{Term: 1, Next: 10}).Starts[:2] {
		w.Running = append(w.Running, s.Attempt)
	}
	addJob(t, m, "b", 1)
	d := Assign(m.Active(), []Worker{w}, Args{Term: 2, Next: 1})
	if wantStarts(t, d, "a0:w1 b0:w1"); !t.Failed() && d.Starts[0].Attempt.Stage != 2 {
		t.Errorf("it starts %s", d.Starts[0].Attempt)
	}
}

func TestCallsAreNotSpeculated(t *testing.T) {
	c := &slowCluster{t: t, m: state.New(), b: New(), now: time.Unix(1000, 0), next: 10}
	addCalls(t, c.m, "a", 4)
	c.b.Put(Worker{ID: "fast", Slots: 2})
	c.b.Put(Worker{ID: "slow", Slots: 2})
	c.assign()
	c.pass(time.Second, "slow")
	c.assign()
	c.pass(time.Hour, "slow")
	wantStarts(t, c.assign(), "")
}
