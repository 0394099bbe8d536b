package exec_test

import (
	"errors"
	"testing"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
)

// TestFailureNamesNoEarlierRecord has a consumer that fails on a whole vector, as a sink does, after a function has seen the vector before.
func TestFailureNamesNoEarlierRecord(t *testing.T) {
	err := optest.RunOnCoroutine(t, &exec.Task{}, 1<<30, func(task *exec.Task) error {
		src := optest.NewSource(optest.Arriving(task), optest.CodecOf[int64](), make([]int64, 2*exec.VectorRows), 2*exec.VectorRows)
		task.SwapSource(src)
		return exec.Pull(task, src, optest.TypeFor[int64](), exec.Stream{Consume: func(v exec.Vector) bool {
			if v.Rows[0] > 0 {
				panic("ouch")
			}
			task.SetRow(int(v.Rows[0]))
			return true
		}})
	})
	if e, ok := errors.AsType[*exec.OperatorError](err); !ok || e.Position != "" || e.Record != "" {
		t.Errorf("got %v, want a failure without a record", err)
	}
}

func TestShortBatchesLeaveNoViews(t *testing.T) {
	typ := optest.TypeFor[optest.TextPair]()
	optest.OnCoroutine(t, func(task *exec.Task) error {
		src := optest.Shrinking()
		words := exec.Words(task, 0, optest.Consuming(func(string) bool { return true }))
		err := exec.Pull(task, src, typ, exec.Stream{Consume: func(v exec.Vector) bool {
			var values []string
			for _, rec := range unsafe.Slice((*optest.TextPair)(v.First), len(v.Rows)) {
				values = append(values, rec.Value)
			}
			more := optest.Send(words, values...)
			src.Count()
			return more
		}})
		if src.Most > 2 {
			t.Errorf("%d batches were in memory", src.Most)
		}
		return err
	})
}
