package worker

import (
	"testing"
	"time"

	"fletch/api"
	"fletch/fault"
)

func (s *session) preload(job, plugin string, scripts ...string) {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: &api.JobOrder{Job: job, Plugin: plugin, Args: scripts, Preload: true}}})
}

// TestPreload loads a job before its first task, in an executor that has no share of the memory yet.
func TestPreload(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.preload("job", b.plugin, "preloading", "ok")
	b.logged("job", "preload true")
	var first *child
	b.inLoop(func(a *agent) {
		if first = a.jobs["job"].child; first.stages {
			t.Error("the executor has a share")
		}
	})
	s.start("job", "job_0", 0)
	succeeded(t, s.end("job_0"))
	b.inLoop(func(a *agent) {
		if a.jobs["job"].child != first {
			t.Error("the task has run in another executor")
		}
	})
}

// TestPreloadAfterBegin opens the plugin as soon as the job's outputs are begun.
func TestPreloadAfterBegin(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.job("job", b.plugin, "preloading", "ok")
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{
		Attempt: "job_begin", Job: "job", Task: &api.Task{Step: &api.Step{Kind: api.Step_BEGIN}},
	}}})
	succeeded(t, s.end("job_begin"))
	b.logged("job", "preload true")
}

// TestPreloadFails does not try again by itself, and leaves the error to the first task.
func TestPreloadFails(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.preload("job", b.plugin, "exit 3", "ok")
	b.logged("job", "the executor died")
	b.until("the sweep", func(a *agent) bool { j := a.jobs["job"]; return j.child == nil && !j.sweeping && !j.preload })
	s.start("job", "job_0", 0)
	_ = want(t, s.end("job_0"), fault.User, "while it loaded the job")
}

// TestSpareWaitsForANewJob starts no process beside the first moments of a job.
func TestSpareWaitsForANewJob(t *testing.T) {
	c := &child{assigned: time.Now().Add(never)}
	a := &agent{children: map[*child]bool{c: true}}
	if !a.starting() {
		t.Error("a spare may start beside a new job")
	}
	if c.killReason = (&killReason{}); a.starting() {
		t.Error("no spare may start after the job's end")
	}
	if c.killReason, c.assigned = nil, time.Now().Add(-spareDelay); a.starting() {
		t.Error("no spare may start beside a job that goes on")
	}
}
