package exec

import "testing"

// TestCountersWhileCounting reads the counters from another goroutine, as an executor's reports do.
func TestCountersWhileCounting(t *testing.T) {
	const each = 10_000
	task := &Task{Progress: new(Progress)}
	go func() {
		for i := range 2 * each {
			task.Count([]string{"first", "second"}[i/each], 1)
		}
	}()
	for task.Progress.Counters()["second"] < each {
	}
	if n := task.Progress.Counters()["first"]; n != each {
		t.Errorf("the first counter is %d", n)
	}
}

func BenchmarkCount(b *testing.B) {
	task := &Task{Progress: new(Progress)}
	task.Count("comments", 1)
	for b.Loop() {
		task.Count("lines", 1)
	}
}
