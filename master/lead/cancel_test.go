package lead

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// rollsBack is the answer of a connector that waits for a lock.
func rollsBack(text string, published api.StepResult_Published, uncommitted int32) answer {
	return fails(text, &api.StepResult{RolledBack: true, Temporary: true, Conclusive: true, Published: published, Uncommitted: uncommitted})
}

// committing returns a world whose job a has reached its commit.
func committing(t *testing.T, settings state.Settings, answers ...answer) (*world, *peer) {
	w := newWorld(t)
	one := w.workers(at(api.Step_COMMIT, answers...))[0]
	w.leader.Submit(w.now, state.Submit{ID: "a", Graph: connectors(), Settings: settings, Unlisted: true}, func([]string, error) {})
	w.settle()
	w.finishAll(one)
	return w, one
}

func TestCancelCommit(t *testing.T) {
	locked, lost := rollsBack("locked", api.StepResult_NO, 1), fails("no answer", &api.StepResult{Temporary: true, Published: api.StepResult_MAYBE})
	for name, c := range map[string]struct {
		answers []answer
		status  state.Status
		says    string
	}{
		"rolled back":    {[]answer{locked}, state.Cancelled, "by me: its commit was rolled back"},
		"another output": {[]answer{rollsBack("published in x", api.StepResult_PARTLY, 1)}, state.Failed, "by me: published in x"},
		"earlier doubt":  {[]answer{lost, rollsBack("may be published", api.StepResult_MAYBE, 0)}, state.Failed, "by me: may be published"},
		"in doubt":       {[]answer{locked, lost}, state.Running, ""},
		"under way":      {[]answer{locked, hangs}, state.Running, ""},
	} {
		w, _ := committing(t, state.Settings{}, c.answers...)
		w.pass(time.Second)
		if !w.leader.CancelCommit(state.Cancel{Job: "a", Reason: "by me", User: "me"}) {
			t.Errorf("%s: the request is refused", name)
		}
		w.pass(time.Minute)
		if j := w.job("a"); j.Shown() != c.status || !strings.Contains(fmt.Sprint(j.Err()), c.says) || (len(w.machine.Audit()) > 0) != j.Status.Ended() {
			t.Errorf("%s: the job is %s: %v; the audit log has %v", name, j.Shown(), j.Err(), w.machine.Audit())
		}
	}
}

func TestCancelWaitsForRunningTry(t *testing.T) {
	for want, end := range map[state.Status]answer{state.Succeeded: performed, state.Cancelled: rollsBack("locked", api.StepResult_NO, 1)} {
		w, one := committing(t, state.Settings{}, hangs)
		w.leader.CancelCommit(state.Cancel{Job: "a"})
		w.pass(time.Second)
		if one.end(end); w.job("a").Shown() != want {
			t.Errorf("the job is %s, want %s", w.job("a").Shown(), want)
		}
	}
}

func TestDeadlineOfBlockedCommit(t *testing.T) {
	w, one := committing(t, state.Settings{Deadline: 10 * time.Minute}, rollsBack("session 1", api.StepResult_NO, 1), rollsBack("session 2", api.StepResult_NO, 1))
	w.pass(9 * time.Minute)
	if waits, events := w.leader.Waits("a"), fmt.Sprint(w.job("a").Events); !strings.Contains(waits, "session 2") || strings.Count(events, "UTC publishing is not finished") != 2 {
		t.Errorf("the job waits for %q, and has the events %s", waits, events)
	}
	w.pass(time.Minute + time.Second)
	if j := w.job("a"); j.Shown() != state.Failed || !strings.Contains(fmt.Sprint(j.Err()), "deadline of 10m0s: session 2") {
		t.Errorf("the job is %s: %v", j.Shown(), j.Err())
	}
	if last := one.hanging.GetTask().GetStep(); last.GetKind() != api.Step_CLEAN_UP || last.GetUncommitted() != 1 {
		t.Errorf("the last step is %v", last)
	}
}

func TestBlockedBeginWaits(t *testing.T) {
	w := newWorld(t)
	one := w.workers(at(api.Step_BEGIN, rollsBack("locked", api.StepResult_NO, 0)))[0]
	w.offer(connectors())
	w.pass(10 * time.Minute)
	one.answer = performed
	w.pass(5 * time.Second)
	w.finishAll(one)
	w.wantSucceeded("a")
}
