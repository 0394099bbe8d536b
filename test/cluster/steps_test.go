//go:build integration

package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"fletch/internal/base/sys/kerneltest"
	"fletch/test/harness"
)

// gate makes the job connected wait at a place. reached waits until it does, and open lets it go on.
func gate(t *testing.T, dir, name string) (reached, open func()) {
	t.Helper()
	path := filepath.Join(dir, name)
	harness.Must(t, os.WriteFile(path, nil, 0o600))
	reached = func() {
		harness.Await(t, func() error { _, err := os.Stat(path + ".reached"); return err })
	}
	return reached, func() { harness.Must(t, os.Remove(path)) }
}

func staged(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(dir + "/.*.fletch-*")
	connectors, unread := filepath.Glob(dir + "/staging-*")
	harness.Must(t, errors.Join(err, unread))
	return append(files, connectors...)
}

// TestConnectors kills the holder of a source's plan while the job reads, and then the leader and the worker that has just committed.
func TestConnectors(t *testing.T) {
	t.Parallel()
	c, dir := fletch.Cluster(t, size), t.TempDir()
	c.Complains(t, 1, "numbers: open "+dir+"/none/plan-", "submit", "--quiet", plugin(t, "connected"), dir+"/none")
	reading, read := gate(t, dir, "read")
	committing, commit := gate(t, dir, "commit")
	id := c.Detach(t, plugin(t, "connected"), dir)
	reading()
	harness.Eventually(t, "a task of the first plan has won", func() bool { return c.Job(t, id).Stages[0].Completed > 0 })
	fletch.KillExecutors(t, c.Workers...)
	read()
	committing()
	fletch.Kill(t, c.Leader(t).PID, c.Workers[0].PID, c.Workers[1].PID)
	commit()
	harness.Must(t, c.Up())
	wantOneNewPlan(t, c, id, dir)
}

// wantOneNewPlan waits for a run of the job connected that has lost a plan, and checks its result.
func wantOneNewPlan(t *testing.T, c *harness.Cluster, id, dir string) {
	t.Helper()
	c.Run(t, 0, "job", "wait", "--quiet", id)
	harness.Eventually(t, "nothing is staged", func() bool { return len(staged(t, dir)) == 0 })
	text, err := os.ReadFile(dir + "/result")
	harness.Must(t, err)
	plans, numbers, lines := map[string]bool{}, map[string]bool{}, 0
	for line := range strings.Lines(string(text)) {
		plan, number, _ := strings.Cut(line, " ")
		plans[plan], numbers[number] = true, true
		lines++
	}
	if j := c.Job(t, id); len(plans) != 1 || len(numbers) != 8000 || lines != 8000 || !strings.Contains(fmt.Sprint(j.Events), "numbers is planned again") {
		t.Errorf("the result has %d lines with %d numbers of %d plans, after %v", lines, len(numbers), len(plans), j.Events)
	}
}

// TestReleaseAndRollback loses what a job has read after its plan was released, and cancels a job whose commit rolls back.
func TestReleaseAndRollback(t *testing.T) {
	t.Parallel()
	one := size
	one.Masters, one.Workers = 1, 1
	c, dir := fletch.Cluster(t, one), t.TempDir()
	writing, write := gate(t, dir, "write")
	id := c.Detach(t, plugin(t, "connected"), dir)
	writing()
	plans, err := filepath.Glob(dir + "/plan-*")
	harness.Must(t, err)
	lock, err := os.Open(plans[0])
	harness.Must(t, err)
	harness.Await(t, func() error { return syscall.Flock(int(lock.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) })
	harness.Must(t, lock.Close())
	fletch.Kill(t, c.Workers[0].PID)
	write()
	harness.Must(t, c.Up())
	wantOneNewPlan(t, c, id, dir)

	dir = t.TempDir()
	harness.Must(t, os.WriteFile(dir+"/locked", nil, 0o600))
	id = c.Detach(t, plugin(t, "connected"), dir)
	harness.Eventually(t, "the job says why it waits", func() bool { return strings.Contains(c.Job(t, id).Waits, "the log is locked") })
	harness.Eventually(t, "its log says so", func() bool { return strings.Contains(c.Run(t, 0, "job", "logs", id).Stdout, "the log is locked") })
	c.Run(t, 0, "job", "cancel", id)
	c.Run(t, 5, "job", "wait", "--quiet", id)
	harness.Eventually(t, "nothing is staged", func() bool { return len(staged(t, dir)) == 0 })
}

// TestWithoutWorkers cancels and submits jobs while no worker is up.
func TestWithoutWorkers(t *testing.T) {
	t.Parallel()
	one := size
	one.Masters, one.Workers = 1, 1
	c, dir := fletch.Cluster(t, one), t.TempDir()
	reading, _ := gate(t, dir, "read")
	cancelled := []string{c.Detach(t, plugin(t, "connected"), dir), c.Detach(t, plugin(t, "unruly"), "--wait", dir+"/free", "--output", dir+"/out")}
	reading()
	harness.Eventually(t, "both jobs have staged", func() bool { return len(staged(t, dir)) == 2 })
	fletch.Kill(t, c.Workers[0].PID)
	harness.Eventually(t, "the worker is gone", func() bool { return len(c.Status(t).Workers) == 0 })
	for _, id := range cancelled {
		c.Run(t, 0, "job", "cancel", id)
		c.Run(t, 5, "job", "wait", "--quiet", id)
	}
	count := func(input, output string) string {
		return c.Detach(t, plugin(t, "wordcount"), "--input", input, "--output", output)
	}
	good, bad := count(texts(t), dir+"/out"), count(dir+"/none", dir+"/other")
	if j := c.Job(t, good); j.State != "waiting" || !strings.Contains(j.Waits, "no worker is connected") || len(staged(t, dir)) != 2 {
		t.Errorf("the job is %s and waits for %q, and %v is staged", j.State, j.Waits, staged(t, dir))
	}
	for _, command := range []string{"status", "explain", "logs"} {
		c.Run(t, 0, "job", command, good)
	}
	fletch.Kill(t, c.Masters[0].PID)
	harness.Must(t, c.Up())
	c.Run(t, 0, "job", "wait", "--quiet", good)
	c.Complains(t, 1, "none does not exist", "job", "wait", "--quiet", bad)
	harness.Eventually(t, "nothing is staged", func() bool { return len(staged(t, dir)) == 0 })
	c.Run(t, 0, "job", "report", "-o", dir+"/report.html", good)
}

// TestListingIsConfined checks that a job can't learn the names of hidden files as those of its input.
func TestListingIsConfined(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	t.Parallel()
	c := sharedCluster(t)
	pattern := filepath.Join(c.Dir, c.Masters[0].ID, "raft", "*.json")
	if files, err := filepath.Glob(pattern); err != nil || len(files) == 0 {
		t.Fatalf("the master has no such files: %v", err)
	}
	r := c.Run(t, 1, "submit", "--quiet", plugin(t, "wordcount"), "--input", pattern, "--output", t.TempDir()+"/out")
	if strings.Contains(r.Stderr, "replica.json") {
		t.Error(r.Stderr)
	}
}
