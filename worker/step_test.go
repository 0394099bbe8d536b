package worker

import (
	"fmt"
	"testing"

	"fletch/api"
)

// TestExecutorsOfSteps orders a step and then a task. The executor of the step is loaded again with the stages, unless it has no plugin.
func TestExecutorsOfSteps(t *testing.T) {
	for _, own := range []bool{true, false} {
		t.Run(fmt.Sprint("own plugin: ", own), func(t *testing.T) {
			b := newBench(t, nil)
			s := b.master.session()
			plugin := ""
			if own {
				plugin = b.plugin
			}
			executor := func(stages bool) (c *child) {
				t.Helper()
				b.inLoop(func(a *agent) {
					if c = a.jobs["job"].child; c.stages != stages {
						t.Errorf("the executor has the stages: %t", c.stages)
					}
				})
				return c
			}
			s.job("job", plugin, "ok", "ok")
			s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{Attempt: "job_list", Job: "job", Task: &api.Task{Step: &api.Step{}}}}})
			succeeded(t, s.end("job_list"))
			first := executor(false)
			s.job("job", b.plugin, "ok", "ok")
			s.start("job", "job_0", 0)
			succeeded(t, s.end("job_0"))
			if same := executor(true) == first; same != own {
				t.Errorf("the task has run in the step's executor: %t", same)
			}
		})
	}
}
