package lead

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// TestDoubtAfterRollback checks that a rollback says nothing about the tries after it. A clean-up that took the sink for uncommitted would let
// a resumed job commit it again.
func TestDoubtAfterRollback(t *testing.T) {
	var uncommitted []int32
	noted := func(a answer) answer {
		return func(s *api.Step) *api.AttemptEnded {
			uncommitted = append(uncommitted, s.GetUncommitted())
			return a(s)
		}
	}
	locked, lost := rollsBack("locked", api.StepResult_NO, 1), fails("no answer", &api.StepResult{Temporary: true, Published: api.StepResult_MAYBE})
	w, _ := committing(t, state.Settings{}, noted(locked), noted(lost), noted(hangs))
	if w.pass(time.Minute); !slices.Equal(uncommitted, []int32{0, 1, 0}) {
		t.Errorf("the tries are told of %v uncommitted sinks", uncommitted)
	}
}

func TestPublishedMatchesTheProtocol(t *testing.T) {
	for sent, want := range map[api.StepResult_Published]outcome.Published{
		api.StepResult_NO:        outcome.No,
		api.StepResult_MAYBE:     outcome.Maybe,
		api.StepResult_PARTLY:    outcome.Partly,
		api.StepResult_LEFTOVERS: outcome.Complete,
	} {
		if got := (stepEnd{result: &api.StepResult{Published: sent}}).commit().Published; got != want {
			t.Errorf("%v arrives as %d, want %d", sent, got, want)
		}
	}
}

// TestBusyBegin lets another command claim the record between the job's list step and its begin step.
func TestBusyBegin(t *testing.T) {
	w := newWorld(t)
	w.workers(at(api.Step_BEGIN, func(*api.Step) *api.AttemptEnded {
		result := &api.Result{Step: &api.StepResult{Conclusive: true}}
		return &api.AttemptEnded{Error: api.ErrorOf(&plan.BusyError{Job: "b"}), Result: result}
	}))
	w.offer(graphOf("a"))
	w.pass(time.Second)
	const want = "job b is running with the same outputs: this job has written nothing: repeat the command"
	if err := w.job("a").Err(); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("the job ends with %v", err)
	}
}
