package worker

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"fletch/worker/confine"
)

// An executor runs the code of a job with the rights of the worker's user. It must not reach the cluster's secret, or the blocks and logs of other
// jobs. So its sandbox hides the data directory, except for the executor's working directory and its job's directory.
//
// A spare executor does not know its job yet. It sees an empty directory, which becomes the directory of the job that gets it. A job that already has
// outputs on disk needs a new executor.

// confine finds out whether this machine can confine executors, and what to hide from them.
func (w *Worker) confine() {
	if w.config.Unconfined {
		w.unconfinedReason = "the worker was told so"
		return
	}
	w.hidden = append([]string{w.dir.path}, w.config.Hide...)
	if err := confine.Possible(*w.sandbox(w.dir.work()), confine.Command...); err != nil {
		w.hidden, w.unconfinedReason = nil, fmt.Sprintf("this machine does not let this user hide files from jobs: %v", err)
		w.config.Log.Warn("jobs can read the cluster's secret and the data of other jobs", "reason", w.unconfinedReason)
		return
	}
	// The agent checks memory only ten times a second. The kernel's limit stops a job that allocates too much between two checks.
	var err error
	if w.groups, err = confine.NewGroups(w.config.MemoryBytes / 2 * 3); err != nil {
		w.config.Log.Debug("the kernel does not limit the memory of jobs", "reason", err)
	}
}

// sandbox returns a sandbox in which the given directories stay visible. It resolves hidden paths each time, as they may have appeared since the
// start.
func (w *Worker) sandbox(keep ...string) *confine.Sandbox {
	r := &confine.Sandbox{Keep: keep, Read: []string{w.dir.plugins()}}
	for _, path := range w.hidden {
		if at, err := filepath.EvalSymlinks(path); err == nil {
			r.Hide = append(r.Hide, at)
		}
	}
	return r
}

// prepareCommand returns a function that puts an executor's command into its control group and its sandbox.
func (w *Worker) prepareCommand(c *child, limits *confine.Group, masker *confine.Masker) func(*exec.Cmd) error {
	return func(cmd *exec.Cmd) error {
		limits.Apply(cmd)
		if c.data == "" {
			cmd.Env = append(cmd.Env, c.env.variables...)
			return nil
		}
		r := w.sandbox(c.dir, c.data)
		r.Masker, r.Env = masker, c.env.variables
		limits.MaskOthers(r)
		return confine.Prepare(cmd, *r, confine.Command...)
	}
}

// privateMounts returns the mount table if its changes do not propagate to running executors, and otherwise an empty string. Under systemd all mounts
// are shared, so executors see later mounts and unmounts.
func privateMounts() string {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil || sharedRoot.Match(mounts) {
		return ""
	}
	return string(mounts)
}

// mountNamespace identifies this process's mount namespace among those of all machines. It is empty if that is unknown.
func mountNamespace() string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, unknown := os.Readlink("/proc/self/ns/mnt")
	if err != nil || unknown != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + " " + namespace
}

var sharedRoot = regexp.MustCompile(`(?m)^(\S+ ){4}/ .* (shared|master):`)

// assignDataDir makes the directory that a spare executor sees the job's directory. It returns false if the job already has files, or if the
// executor's mounts are out of date.
func (c *child) assignDataDir(j *job) bool {
	if c.data == "" {
		return true
	}
	if c.mounts != privateMounts() {
		return false
	}
	if err := os.Remove(j.dir); err != nil {
		return false
	}
	j.dir = c.data
	j.outputs.dir.Store(&c.data)
	return true
}
