package worker

import (
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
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

// TestPreloadYieldsMemory ends an idle executor when memory is short, although it is within its limit. Neither job is to blame.
func TestPreloadYieldsMemory(t *testing.T) {
	b := newBench(t, func(c *Config) { c.MemoryBytes = 512 << 20 })
	s := b.master.session()
	s.preload("idle", b.plugin, "hoard 300")
	b.logged("idle", "hoarded 300")
	s.job("busy", b.plugin, "ok", "hoard 300")
	s.start("busy", "busy_0", 0)
	b.until("the idle executor has ended", func(a *agent) bool { return a.jobs["idle"].child == nil })
	b.logged("busy", "hoarded 300")
	s.stop("busy_0", "enough")
	succeeded(t, s.end("busy_0"))
	if log := b.log.String(); strings.Contains(log, "an executor died") {
		t.Errorf("a job is blamed: %s", log)
	}
}

// TestStepOvertakesPreload performs a step although the plugin never finishes loading.
func TestStepOvertakesPreload(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.preload("job", b.plugin, "slow-plugin", "ok")
	b.logged("job", "opening the plugin")
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{
		Attempt: "job_verify", Job: "job", Task: &api.Task{Step: &api.Step{Kind: api.Step_VERIFY}},
	}}})
	succeeded(t, s.end("job_verify"))
}

// TestNoPreloadAfterEnd starts no executor if a sweep finishes after the job has ended.
func TestNoPreloadAfterEnd(t *testing.T) {
	b := newBench(t, nil)
	b.master.session().preload("job", b.plugin, "exit 3")
	b.logged("job", "the executor died")
	b.until("the sweep", func(a *agent) bool { j := a.jobs["job"]; return j.child == nil && !j.sweeping })
	b.inLoop(func(a *agent) {
		j := a.jobs["job"]
		j.preload = true
		a.endJob("job")
		if a.advance(j); j.child != nil {
			t.Error("the ended job has an executor")
		}
	})
}
