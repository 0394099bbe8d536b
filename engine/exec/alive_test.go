package exec

import "testing"

func TestAliveOutlastsSteps(t *testing.T) {
	task := &Task{Progress: &Progress{}}
	for want := int64(1); want <= 3; want++ {
		task.Alive()
		if task.PublishSteps(); task.Progress.Steps.Load() != want {
			t.Fatalf("%d steps after %d calls of Alive", task.Progress.Steps.Load(), want)
		}
	}
}
