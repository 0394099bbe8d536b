package exec

import "testing"

// TestCountersWhileCounting reads the counters from another goroutine, as an executor's reports do.
func TestCountersWhileCounting(t *testing.T) {
	const each = 10_000
	task, op := &Task{Progress: new(Progress)}, new(Operator)
	go func() {
		for i := range 2 * each {
			task.Count(op, []string{"first", "second"}[i/each], 1)
		}
	}()
	for task.Progress.Counters()["second"] < each {
	}
	if n := task.Progress.Counters()["first"]; n != each {
		t.Errorf("the first counter is %d", n)
	}
}

func BenchmarkCount(b *testing.B) {
	task, op := &Task{Progress: new(Progress)}, new(Operator)
	task.Count(op, "comments", 1)
	for b.Loop() {
		task.Count(op, "lines", 1)
	}
}
