package worker

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"fletch/internal/base/auth/storecreds"
	"fletch/internal/base/sys/confine"
)

// An executor runs the code of a job with the rights of the worker's user. It must not reach the cluster's secret, or the blocks and logs of other
// jobs. So its sandbox hides the data directory, except for the executor's working directory and its job's directory.
//
// A spare executor does not know its job yet. It sees an empty directory, which becomes the directory of the job that gets it. A job that already has
// outputs on disk needs a new executor.

// confine finds out whether this machine can confine executors, and what to hide from them. It fails if there is no
// sandbox, unless a setting says that the jobs are trusted.
func (w *Worker) confine() error {
	if w.config.Unconfined {
		w.unconfinedReason = "the worker was told so"
		return nil
	}
	w.hidden = append([]string{w.dir.path}, w.config.Hide...)
	if err := w.chooseSandbox(); err != nil {
		w.hidden, w.unconfinedReason = nil, fmt.Sprintf("this machine does not let this user hide files from jobs: %v", err)
		if trusted := w.config.Sandbox == Namespaces || w.config.UnconfinedSecrets; !trusted {
			return fmt.Errorf("jobs could read the cluster's secret and each other's data, because %s: "+
				"if you trust all jobs, start the worker with --unconfined (FLETCH_UNCONFINED=true)", w.unconfinedReason)
		}
		w.config.Log.Warn("jobs can read the cluster's secret and the data of other jobs", "reason", w.unconfinedReason)
		return nil
	}
	if w.landlock > 0 {
		return nil // Landlock can't keep a job from moving to another control group
	}
	// The agent checks memory only ten times a second. The kernel's limit stops a job that allocates too much between two checks.
	var err error
	if w.groups, err = confine.NewGroups(w.config.MemoryBytes / 2 * 3); err != nil {
		w.config.Log.Debug("the kernel does not limit the memory of jobs", "reason", err)
	}
	return nil
}

// The kinds of sandbox, for Config.Sandbox.
const (
	Namespaces = "namespaces"
	Landlock   = "landlock"
)

// chooseSandbox tries namespaces, which hide more, and then Landlock. It returns why no kind that Config.Sandbox permits works.
func (w *Worker) chooseSandbox() error {
	possible := func() error { return confine.Possible(*w.sandbox(w.dir.work()), confine.Command...) }
	var refused error
	if w.config.Sandbox != Landlock {
		if refused = possible(); refused == nil || w.config.Sandbox == Namespaces {
			return refused
		}
	}
	var err error
	if w.landlock, err = confine.LandlockVersion(); err == nil {
		err = possible()
	}
	switch {
	case err == nil:
		w.config.Log.Info("jobs are confined with Landlock", "version", w.landlock, "namespaces", cmp.Or(refused, errors.New("not tried")))
		return nil
	case refused != nil:
		err = fmt.Errorf("%w; %w", refused, err)
	}
	w.landlock = 0
	return err
}

// sandbox returns a sandbox in which the given directories stay visible. It resolves hidden paths each time, as they may have appeared since the
// start.
func (w *Worker) sandbox(keep ...string) *confine.Sandbox {
	r := &confine.Sandbox{Keep: keep, Read: []string{w.dir.plugins()}, Landlock: w.landlock > 0}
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
		cmd.Env = storecreds.Inherited(cmd.Env, c.env.variables)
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

// mountNamespace identifies this process's mount namespace among those of all machines. It is empty if that is unknown.
func mountNamespace() string {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, unknown := os.Readlink("/proc/self/ns/mnt")
	if err != nil || unknown != nil {
		return ""
	}
	return strings.TrimSpace(string(boot)) + " " + namespace
}

// assignDataDir makes the directory that a spare executor sees the job's directory. It returns false if the job already has files, or if the
// executor's view of the file systems is out of date.
func (c *child) assignDataDir(j *job, sandbox *confine.Sandbox) bool {
	if c.data == "" {
		return true
	}
	if c.view != sandbox.View() {
		return false
	}
	if err := os.Remove(j.dir); err != nil {
		return false
	}
	j.dir = c.data
	j.outputs.dir.Store(&c.data)
	return true
}
