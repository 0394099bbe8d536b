//go:build integration

package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/sys/kerneltest"
	"fletch/test/harness"
)

// accident is what happens to the first try of the run "monday" at a step. More input arrives afterwards. strike returns how the command is repeated.
type accident struct {
	name   string
	strike func(*trial, step) (again launch)
}

var (
	killedProcess    = accident{"killed", (*trial).killProcess}
	processAccidents = []accident{{"pod", (*trial).killPod}, {"frozen", (*trial).freezeProcess}}
	clusterAccidents = []accident{
		{"executor", (*trial).killExecutor},
		{"submitter", (*trial).killSubmitter},
		{"new-cluster", (*trial).replaceCluster},
		{"lost-cluster", (*trial).loseCluster},
		{"frozen-cluster", (*trial).freezeCluster},
	}
)

// isSurvived reports whether the first try goes on after the accident.
func (a accident) isSurvived() bool { return a.name == "executor" || a.name == "submitter" }

func (r *trial) killProcess(s step) launch {
	r.killAt(s, r.process("monday"))
	return r.process
}

// killPod kills a process in a PID namespace of its own. The next one can't see that it has ended, and has to wait for its leases.
func (r *trial) killPod(s step) launch {
	kerneltest.NeedNamespaces(r.t)
	c := r.process("monday")
	c.Path, c.Args = "/bin/sh", append([]string{"sh", "-c", `"$@"; exit $?`, "sh"}, c.Args...) // the first process of a namespace can't kill itself
	c.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}},
	}
	r.killAt(s, c)
	return r.process
}

func (r *trial) killAt(s step, c *command) {
	r.arm(s, failpoint.Kill)
	code := c.start().wait()
	if fired, err := failpoint.Fired(r.failpoints); err != nil || len(fired) != 1 || code == 0 {
		r.t.Fatalf("the process was not killed: %v, %v", fired, err)
	}
	r.arrive()
}

func (r *trial) arm(s step, a failpoint.Action) {
	harness.Must(r.t, failpoint.Arm(r.failpoints, s.point, failpoint.Order{Action: a, Passage: s.passage}))
}

// freezeProcess stops a process until another one has taken over and finished the run.
func (r *trial) freezeProcess(s step) launch {
	r.arm(s, failpoint.Stop)
	old := r.process("monday").start()
	r.awaitStop(old.Process.Pid)
	r.arrive()
	r.repeat(r.process, "monday")
	r.unchanged("a process that was taken over", func() {
		goOn(old.Process.Pid)
		if old.wait() == 0 && !s.decided {
			r.t.Error("a process that was taken over before its decision reports success")
		}
	})
	return r.process
}

func (r *trial) awaitStop(pid int) {
	harness.Await(r.t, func() error {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil || bytes.Contains(stat, []byte(") Z ")) {
			r.t.Fatalf("process %d has ended instead of stopping: %v", pid, err)
		}
		if !bytes.Contains(stat, []byte(") T ")) {
			return fmt.Errorf("process %d has not stopped: %s", pid, stat)
		}
		return nil
	})
}

// submitUntil submits the run, and returns when an executor has carried out an action at a step.
func (r *trial) submitUntil(s step, a failpoint.Action) (submitter *command, executor int) {
	r.t.Cleanup(func() {
		if r.t.Failed() { // its jobs must not disturb the next case
			r.t.Log(r.cluster.Logs())
			r.destroyCluster()
			harness.Must(r.t, r.cluster.Up())
		}
	})
	fired := r.cluster.Arm(r.t, s.point, failpoint.Order{Action: a, Passage: s.passage})
	submitter = r.submit("monday").start()
	if executor = fired(); a == failpoint.Stop {
		r.awaitStop(executor)
	}
	harness.Must(r.t, r.cluster.Disarm())
	r.arrive()
	return submitter, executor
}

func (r *trial) killExecutor(s step) launch {
	r.lease = harness.Timeout
	if submitter, _ := r.submitUntil(s, failpoint.Kill); submitter.wait() != 0 {
		r.t.Error("the job has not survived its executor")
	}
	return r.submit
}

// killSubmitter repeats the command while the first job is going on.
func (r *trial) killSubmitter(s step) launch {
	r.lease = harness.Timeout
	submitter, executor := r.submitUntil(s, failpoint.Stop)
	submitter.kill()
	second := r.submit("monday").start()
	harness.Eventually(r.t, "the repeated command has a job", func() bool { return second.output() != "" })
	goOn(executor)
	if second.wait() != 0 && r.takesTurns() {
		r.t.Error("the repeated command has failed")
	}
	return r.submit
}

func (r *trial) replaceCluster(s step) launch {
	r.loseCluster(s)
	return r.submit
}

// loseCluster destroys the cluster, and leaves the run to a process. The new cluster is for later cases.
func (r *trial) loseCluster(s step) launch {
	submitter, _ := r.submitUntil(s, failpoint.Stop)
	submitter.kill()
	r.destroyCluster()
	harness.Must(r.t, r.cluster.Up())
	return r.process
}

func (r *trial) destroyCluster() {
	pids := r.processesOf(fletch.Alive(r.cluster.Processes()))
	for _, pid := range pids {
		syscall.Kill(pid, syscall.SIGKILL) // an executor may have ended with its worker
	}
	fletch.Gone(r.t, pids...)
	harness.Must(r.t, errors.Join(os.RemoveAll(r.cluster.Dir), r.cluster.Disarm()))
}

// processesOf stops some processes of the cluster, so that they start no more executors. It returns them and their executors.
func (r *trial) processesOf(daemons []harness.Process) (pids []int) {
	for _, p := range daemons {
		harness.Must(r.t, syscall.Kill(p.PID, syscall.SIGSTOP))
		r.awaitStop(p.PID)
		pids = append(pids, p.PID)
	}
	return slices.Concat(pids, fletch.Executors(daemons...))
}

// freezeCluster stops all workers until a process has taken over and finished the run.
func (r *trial) freezeCluster(s step) launch {
	submitter, _ := r.submitUntil(s, failpoint.Stop)
	pids := r.processesOf(r.cluster.Workers)
	for _, pid := range pids {
		syscall.Kill(pid, syscall.SIGSTOP) // an executor may have ended
	}
	r.repeat(r.process, "monday")
	r.unchanged("a cluster that was taken over", func() {
		for _, pid := range pids {
			goOn(pid)
		}
		submitter.wait() // it may report the success of the run
	})
	return r.submit
}
