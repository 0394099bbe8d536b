package worker

import (
	"fmt"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"fletch/internal/cluster/api"
)

func TestCPUShares(t *testing.T) {
	a := &agent{Worker: &Worker{config: Config{Parallelism: 2}}, children: map[*child]bool{}, jobs: map[string]*job{}}
	add := func(user string, weight int32, cpu time.Duration) *child {
		c := newChild("", "", "")
		c.cpuNanos.Store(int64(cpu))
		c.job = &job{order: &api.JobOrder{User: user, Weight: weight}, child: c, attempts: map[string]*attempt{"a": {}}}
		a.children[c], a.jobs[fmt.Sprint(len(a.jobs))] = true, c.job
		return c
	}
	want := func(c *child, want cpuShare) {
		t.Helper()
		if a.shareCPU(); c.cpu != want {
			t.Errorf("%s has %+v, want %+v", c.user(), c.cpu, want)
		}
	}
	old, fresh := add("ann", 1, time.Minute), add("ann", 1, 0)
	want(old, cpuShare{})
	bob := add("bob", 2, 3*time.Second)
	want(fresh, cpuShare{250, true})
	want(bob, cpuShare{1000, false})
	<-bob.cpuShares
	bob.cpuNanos.Store(int64(5 * time.Second))
	want(bob, cpuShare{1000, true})

	// Short jobs, one after the other.
	for i, pause := range []time.Duration{0, time.Second, time.Minute} {
		eve := add("eve", 2, 3*time.Second)
		a.trackCPU(pause)
		want(eve, cpuShare{1000, i == 1})
		delete(a.children, eve)
		delete(a.jobs, "3")
	}
}

func TestApplyCPU(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "cat")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	in, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = in.Close(), cmd.Wait() }()
	c, exited := &child{cpuShares: make(chan cpuShare)}, make(chan struct{})
	c.process.cmd = cmd
	c.process.begin()
	go func() {
		c.cpuShares <- cpuShare{low: true}
		close(exited)
	}()
	c.applyCPU(&Worker{}, nil, exited)
	own, _ := syscall.Getpriority(syscall.PRIO_PROCESS, 0)
	if got, err := syscall.Getpriority(syscall.PRIO_PROCESS, cmd.Process.Pid); err != nil || got != max(own-10, 1) {
		t.Errorf("its priority is %d, and that of the agent %d: %v", got, own, err)
	}
}
