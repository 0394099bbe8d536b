package lead

import (
	"slices"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// commitsOfFirstStage returns a world with a job whose first stage has two running tasks, and their results.
func commitsOfFirstStage(t *testing.T) (w *world, commits []state.Command) {
	t.Helper()
	w = newWorld(t)
	p := w.connect(&api.Hello{Id: "w1", Slots: 2})
	w.pass(lostAfter)
	w.submit("a", 2, state.Settings{})
	for _, a := range w.leader.running {
		i := slices.IndexFunc(p.started, func(o *api.StartOrder) bool { return o.GetAttempt() == a.name })
		ended := &api.AttemptEnded{Attempt: a.name, Epoch: p.epoch, Result: resultOf(p.started[i].GetTask())}
		commits = append(commits, endOf(w.now, a, ended))
	}
	return w, commits
}

func TestCommitsWaitForEachOther(t *testing.T) {
	w, commits := commitsOfFirstStage(t)
	due := w.now.Add(commitDelay)
	for _, c := range []struct {
		what     string
		now      time.Time
		commands []state.Command
		want     time.Time
	}{
		{"one of two", w.now, commits[:1], due},
		{"one of two, when it is due", due, commits[:1], time.Time{}},
		{"one of two, and another command", w.now, []state.Command{commits[0], state.Cancel{Job: "b"}}, time.Time{}},
		{"both, after the loss of a worker", w.now, append([]state.Command{state.Lose{}}, commits...), time.Time{}},
	} {
		if got := w.leader.PrepareBatch(c.now, planlog.New(), c.commands); !got.Equal(c.want) || len(w.work) > 0 {
			t.Errorf("%s: they wait until %v, with %d further commands", c.what, got, len(w.work))
		}
	}
}

func TestPlanJoinsTheLastCommit(t *testing.T) {
	w, commits := commitsOfFirstStage(t)
	if due := w.leader.PrepareBatch(w.now, planlog.New(), commits); !due.IsZero() || len(w.work) != 1 {
		t.Fatalf("the commits wait until %v, with %d further commands", due, len(w.work))
	}
	if n := w.job("a").Stages[0].Committed; n != 0 {
		t.Fatalf("%d tasks are committed before the log has them", n)
	}
	for _, c := range commits {
		if _, err := w.machine.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	w.work[0]()
	if w.job("a").Stages[1].Len() == 0 || w.leader.jobs["a"].actionRunning {
		t.Error("the second stage is not planned")
	}
}
