package exec

import (
	"errors"
	"testing"

	"fletch/engine/plan"
)

// TestFailureNamesNoEarlierRecord has a consumer that fails on a whole vector, as a sink does, after a function has seen the vector before.
func TestFailureNamesNoEarlierRecord(t *testing.T) {
	err := runOnCoroutine(t, &Task{program: Program{{Node: plan.Node{Kind: plan.Source}}}}, 1<<30, func(task *Task) error {
		task.source = &recordsSource[int64]{arriving(task), codecOf[int64](t), make([]int64, 2*vectorRows), 2 * vectorRows}
		return Pull(task, task.source, TypeFor[int64](), Stream{Consume: func(v Vector) bool {
			if v.Rows[0] > 0 {
				panic("ouch")
			}
			task.row = int(v.Rows[0])
			return true
		}})
	})
	if e, ok := errors.AsType[*OperatorError](err); !ok || e.Position != "" || e.Record != "" {
		t.Errorf("got %v, want a failure without a record", err)
	}
}
