package exec_test

import (
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
)

// TestLimit has a source that would take long, and two tasks that read it. Each reads no batch after the one with its last record.
func TestLimit(t *testing.T) {
	const batchItems = 4096
	for _, n := range []int{0, 1, exec.VectorRows - 1, exec.VectorRows, exec.VectorRows + 1, batchItems, batchItems + 1} {
		job := engine.NewJob("test")
		out := write(engine.Limit(engine.Range(job, 0, 1<<40), n))
		b := newJobRunner(t, job)
		b.partitions = 1
		for range 2 {
			if err := b.source(0, 1<<40); err != nil || b.metrics.RowsOut != int64(n) || b.read != max(n-1, 0)/batchItems+1 {
				t.Errorf("limit %d: %d rows are written after %d batches; error %v", n, b.metrics.RowsOut, b.read, err)
			}
		}
		want := make([]int64, n)
		for i := range want {
			want[i] = int64(i)
		}
		err := b.exchange(1, 0)
		if got := rowsOf[int64](t, b.ports[out]); err != nil || !slices.Equal(got, want) {
			t.Errorf("limit %d: %d records, or not the first ones; error %v", n, len(got), err)
		}
	}
}

func TestLimitStopsWithItsConsumer(t *testing.T) {
	optest.OnCoroutine(t, func(task *exec.Task) error {
		if optest.Send(exec.Limit(task, 10, optest.Consuming(func(int) bool { return false })), 1) {
			t.Error("the limit wants more than its consumer")
		}
		return nil
	})
}
