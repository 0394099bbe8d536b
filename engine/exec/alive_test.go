package exec

import "testing"

func TestAliveOutlastsTicks(t *testing.T) {
	task := &Task{Progress: &Progress{}}
	for want := int64(1); want <= 3; want++ {
		task.Alive()
		if task.PublishTicks(); task.Progress.Ticks.Load() != want {
			t.Fatalf("%d ticks after %d calls of Alive", task.Progress.Ticks.Load(), want)
		}
	}
}
