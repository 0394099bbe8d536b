package lead

import (
	"slices"
	"testing"
	"time"

	"fletch/api"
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
