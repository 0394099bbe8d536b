package worker

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"fletch/internal/cluster/api"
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

// TestStepsAndThePlugin holds the plugin back. A step with files ends meanwhile, while tasks and the steps of connectors, tables and
// runs wait.
func TestStepsAndThePlugin(t *testing.T) {
	for name, graph := range map[string]*api.Graph{
		"connector": {Nodes: []*api.Node{{Connector: &api.Connector{}}}},
		"table":     {Nodes: []*api.Node{{Source: &api.Input{Table: []byte("latest")}}}},
		"new files": {Nodes: []*api.Node{{Source: &api.Input{OnlyNew: true}}}},
		"named run": {Run: &api.RunSpec{Id: "monday"}},
	} {
		t.Run(name, func(t *testing.T) { stepWaitsForPlugin(t, graph) })
	}
}

func stepWaitsForPlugin(t *testing.T, graph *api.Graph) {
	arrived := make(chan struct{})
	b := newBench(t, func(c *Config) { c.check = func(string, string, bool) error { <-arrived; return nil } })
	arrive := sync.OnceFunc(func() { close(arrived) })
	defer arrive()
	s := b.master.session()
	list := func(job string) {
		s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{Attempt: job + "_list", Job: job, Task: &api.Task{Step: &api.Step{}}}}})
	}
	s.job("files", b.plugin, "ok", "ok")
	list("files")
	succeeded(t, s.end("files_list"))

	s.start("files", "files_0", 0)
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: &api.JobOrder{
		Job: "table", Plugin: b.plugin, Args: []string{"ok", "ok"}, Graph: graph,
	}}})
	list("table")
	b.until("the orders", func(a *agent) bool { return a.attempts["table_list"] != nil || a.outcomes.has("table_list") })
	b.inLoop(func(a *agent) {
		if a.jobs["files"].child.stages || a.jobs["table"].child != nil {
			t.Error("an executor has been told to open a plugin that is not checked yet")
		}
	})
	arrive()
	for _, e := range s.ends("files_0", "table_list") {
		succeeded(t, e)
	}
}

// TestStepOutlivesThePlugin fails the plugin's check while a step with files waits for its executor. Only tasks fail for that.
func TestStepOutlivesThePlugin(t *testing.T) {
	b := newBench(t, func(c *Config) { c.check = func(string, string, bool) error { return errors.New("bad plugin") } })
	s := b.master.session()
	s.job("files", b.plugin, "ok", "ok")
	b.until("the job", func(a *agent) bool { return a.jobs["files"] != nil })
	b.inLoop(func(a *agent) {
		a.handle(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{Attempt: "files_list", Job: "files", Task: &api.Task{Step: &api.Step{}}}}})
		a.fetched(a.jobs["files"].files()[0], errors.New("bad plugin"))
	})
	succeeded(t, s.end("files_list"))
	s.start("files", "files_0", 0)
	if e := s.end("files_0"); !strings.Contains(e.GetError().GetMessage(), "bad plugin") {
		t.Errorf("the task ended with %v, want the plugin's error", e.GetError())
	}
}
