package lead

import (
	"slices"
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// TestSlotIsFreeDuringTheCommit starts the next task before the previous one's result is in the log.
func TestSlotIsFreeDuringTheCommit(t *testing.T) {
	w := newWorld(t)
	p := w.connect(&api.Hello{Id: "w1", Slots: 1})
	w.pass(lostAfter)
	w.submit("a", 3, state.Settings{})
	first := p.take(1)[0]
	p.say(&api.Heartbeat{Ended: []*api.AttemptEnded{{Attempt: first.GetAttempt(), Epoch: p.epoch, Result: resultOf(first.GetTask())}}})
	w.leader.Advance(w.now)
	if len(p.started) != 1 || p.started[0].GetTask().GetIndex() != 1 || w.job("a").Stages[0].Committed != 0 {
		t.Errorf("started %v, with %d tasks committed", p.started, w.job("a").Stages[0].Committed)
	}
}

// TestRecalledAttemptsAreNoFailures has small remote tasks that take long. Those that wait for a slot are stopped, and start on a new worker.
func TestRecalledAttemptsAreNoFailures(t *testing.T) {
	w := newWorld(t)
	first := w.connect(&api.Hello{Id: "w1", Slots: 1})
	w.pass(lostAfter)
	graph, remote := graphOf("a"), plan.Split{Files: []plan.FileRange{{Path: "s3://b/x", Length: 1, Size: 1, Stamp: " 1"}}, Bytes: 1}
	if _, err := w.machine.Apply(planlog.New().Submit(state.Submit{ID: "a", Graph: graph, Splits: map[int][]plan.Split{0: slices.Repeat([]plan.Split{remote}, 3)}, At: w.now})); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.pass(5 * time.Second)
	if len(first.stopped) != 2 {
		t.Fatalf("%v are stopped, and %v run", first.stopped, names(first.started))
	}
	for _, name := range first.stopped {
		first.say(&api.Heartbeat{Ended: []*api.AttemptEnded{{Attempt: name, Epoch: first.epoch, Error: &api.Error{Message: "stopped"}}}})
	}
	second := w.connect(&api.Hello{Id: "w2", Slots: 2})
	for task := range w.job("a").Stages[0].Tasks() {
		if len(task.Failures) > 0 || len(second.started) != 2 {
			t.Errorf("task %d has the failures %v, and the new worker runs %v", task.Index, task.Failures, names(second.started))
		}
	}
}
