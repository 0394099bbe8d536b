package local_test

import (
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/local"
)

// TestRunOnInOneProcess ignores labels, and runs tasks one at a time if they need more memory than there is.
func TestRunOnInOneProcess(t *testing.T) {
	var running atomic.Int32
	numbers := engine.Repartition(engine.Range(engine.NewJob("needs"), 0, 4000), 8)
	beside := engine.Process(numbers, func(task *engine.Task, _ int64, emit func(int32)) error {
		defer running.Add(-1)
		emit(running.Add(1))
		return task.Do(func() error { return nil }) // lets other tasks run
	})
	beside = engine.RunOn(beside, engine.Needs{Labels: []string{"gpu"}, MemoryBytes: 8 << 30})
	got, err := local.CollectWith(t.Context(), engine.Distinct(beside), local.Config{MemoryBytes: 1 << 30, Parallelism: 4})
	if err != nil || len(got) != 1 {
		t.Errorf("%v tasks ran at once: %v", got, err)
	}
}
