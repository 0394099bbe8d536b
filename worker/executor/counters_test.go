package executor

import (
	"testing"
	"time"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/worker/attempt"
)

// TestCountingIsNoProgress reports changed counters, but does not hide that a function which only counts is stuck.
func TestCountingIsNoProgress(t *testing.T) {
	scheduler, err := coro.New(coro.Config{})
	if err != nil {
		t.Fatal(err)
	}
	coroutine := scheduler.Spawn(coro.Spec{}, func(*coro.Coroutine) error { return nil })
	r := &running{name: "a", Running: &attempt.Running{Coroutine: coroutine}}
	x := &executor{out: newOutbox(), job: &job{attempts: &attempt.Job{}, running: map[string]*running{"a": r}}}
	task := &exec.Task{Progress: &r.Progress}
	for total := int64(1); total <= 2; total++ {
		task.Count(new(exec.Operator), "spins", 1)
		x.report(time.Now())
		sent := x.out.queue.Take()
		if len(sent) != 1 {
			t.Fatalf("the reports are %v", sent)
		}
		report := sent[0].GetProgress()
		if len(report.GetAttempts()) > 0 || report.GetCounted()[0].GetCounters()["spins"] != total {
			t.Errorf("the report is %v", report)
		}
		x.out.sent(sent[0])
	}
	x.report(time.Now())
	if sent := x.out.queue.Take(); sent != nil {
		t.Errorf("nothing has changed, but the report is %v", sent)
	}
}
