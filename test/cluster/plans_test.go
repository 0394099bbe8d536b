//go:build integration

package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/test/harness"
)

// TestOtherRules mixes the masters of this build with those of one whose planner has other numbers. Restarted masters have been killed, so
// they apply the whole log again.
func TestOtherRules(t *testing.T) {
	t.Parallel()
	other := fletch.WithRules(t, map[string]string{
		"WantedPartitions": "4", "GroupBytes": "1 << 10", "Lookup": "plan.LookupLimits{Bytes: 1, Blocks: 1}", "AlwaysKeptBytes": "0",
		"Sampling": "plan.Sampling{Runs: 2, RunBytes: 1 << 10, WholeBytes: 4 << 10}",
		"Parts":    "plan.Grain{SingleBytes: 1 << 20, Count: 64, MinBytes: 1 << 20, MaxBytes: 8 << 20}", "TasksPerSlot": "1",
	})
	c, dir := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 1, Memory: "1GiB", Slots: 8}), t.TempDir()
	harness.Must(t, os.WriteFile(dir+"/text", bytes.Repeat([]byte("one word after the other\n"), 1_600_000), 0o600))
	countWords := func(output string) (id, explained string) {
		id = c.Detach(t, plugin(t, "wordcount"), "--input", dir+"/text", "--output", dir+"/"+output)
		c.Run(t, 0, "job", "wait", "--quiet", id)
		return id, c.Run(t, 0, "job", "explain", id).Stdout
	}
	counted, explained := countWords("ours")

	builds := []*harness.Program{fletch, other, fletch}
	for i, next := range builds[1:] {
		j := startPlanned(t, c, plugin(t, "planned"))
		j.reach(t, "join") // the other build has decided differently whether that is a lookup
		c = leadWith(t, c, next)
		j.finish(t, c)
		if state, again := c.Job(t, counted).State, c.Run(t, 0, "job", "explain", counted).Stdout; state != "succeeded" || again != explained {
			t.Errorf("the first job is now %s, with the plan\n%s\nIt was\n%s", state, again, explained)
		}
		if next == other {
			if _, theirs := countWords("theirs"); !strings.Contains(explained, "128 partitions") || !strings.Contains(theirs, "64 partitions") {
				t.Fatalf("the builds have planned\n%s\nand\n%s", explained, theirs)
			}
			resumePlanned(t, c)
		}
		c = upWith(t, c, builds[i])
	}
	wantEqualSnapshots(t, c)
}

// resumePlanned checks that the leader accepts the checkpoint that executors have written for its rules, which they don't have themselves.
func resumePlanned(t *testing.T, c *harness.Cluster) {
	t.Helper()
	j := startPlanned(t, c, plugin(t, "planned"))
	j.reach(t, "sort")
	c.Run(t, 0, "job", "cancel", j.id)
	j.id = c.Detach(t, append([]string{"--resume", plugin(t, "planned"), j.dir}, gates...)...)
	j.finish(t, c)
	if notes := strings.Join(c.Job(t, j.id).Notes, "\n"); !strings.Contains(notes, "checkpoint answers is used") {
		t.Errorf("the resumed job says: %s", notes)
	}
}

// leadWith restarts the followers with a build, and kills the leader. Until that master is started again, the build wins
// every election, including those that a stall causes.
func leadWith(t *testing.T, c *harness.Cluster, build *harness.Program) *harness.Cluster {
	t.Helper()
	leader := c.Leader(t)
	for _, m := range slices.Clone(c.Masters) {
		if m.ID != leader.ID {
			fletch.Kill(t, m.PID)
			c = upWith(t, c, build)
		}
	}
	fletch.Kill(t, leader.PID)
	return c
}

// upWith starts the missing processes with a build.
func upWith(t *testing.T, c *harness.Cluster, build *harness.Program) *harness.Cluster {
	t.Helper()
	c = c.By(build)
	harness.Must(t, c.Up())
	return c.By(fletch)
}

// wantEqualSnapshots stops the masters of an idle cluster, and compares the snapshots that they write then. A follower may lack the last entry, so
// they get further tries. A master whose state has diverged keeps it in its snapshot.
func wantEqualSnapshots(t *testing.T, c *harness.Cluster) {
	t.Helper()
	harness.Await(t, func() error {
		harness.Must(t, c.Up())
		for _, m := range c.Masters {
			harness.Must(t, syscall.Kill(m.PID, syscall.SIGTERM))
		}
		var states []string
		for _, m := range c.Masters {
			fletch.Gone(t, m.PID)
			files, err := filepath.Glob(filepath.Join(c.Dir, m.ID, "raft/snapshots/*.snapshot"))
			if err != nil || len(files) == 0 {
				return errors.Join(fmt.Errorf("%s has no snapshot", m.ID), err)
			}
			content, err := os.ReadFile(files[len(files)-1])
			harness.Must(t, err)
			_, state, _ := strings.Cut(string(content), "FLETCHSN")
			states = append(states, state)
		}
		if different := len(slices.Compact(states)); different > 1 || !strings.Contains(states[0], "planned") {
			return fmt.Errorf("the masters have %d different states, or lack the jobs", different)
		}
		return nil
	})
}

// gates are those of the job planned, in their order.
var gates = []string{"join", "loop", "sort"}

// plannedJob is a run of that job, which stops at every gate.
type plannedJob struct{ id, dir string }

func startPlanned(t *testing.T, c *harness.Cluster, plugin string) *plannedJob {
	t.Helper()
	dir := t.TempDir()
	return &plannedJob{c.Detach(t, append([]string{"--single-attempts", plugin, dir}, gates...)...), dir}
}

// open opens gates.
func (j *plannedJob) open(t *testing.T, gates []string) {
	t.Helper()
	for _, gate := range gates {
		harness.Must(t, os.WriteFile(filepath.Join(j.dir, gate+".open"), nil, 0o600))
	}
}

// reach lets the job run up to a gate.
func (j *plannedJob) reach(t *testing.T, gate string) {
	t.Helper()
	j.open(t, gates[:slices.Index(gates, gate)])
	harness.Await(t, func() error {
		_, err := os.Stat(filepath.Join(j.dir, gate+".reached"))
		return err
	})
}

// finish lets the job run to its end, and checks its output.
func (j *plannedJob) finish(t *testing.T, c *harness.Cluster) {
	t.Helper()
	j.open(t, gates)
	c.Run(t, 0, "job", "wait", "--quiet", j.id)
	var want, have strings.Builder
	for n := 5 << 20 / 1000 * 1000; n >= 0; n -= 1000 {
		fmt.Fprintln(&want, n+n/1000%100+1, 3)
	}
	parts := harness.Parts(t, j.dir+"/out")
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		have.Write(parts[name])
	}
	if have.String() != want.String() {
		t.Errorf("job %s has written %d bytes that differ from the right %d: %.100q", j.id, have.Len(), want.Len(), have.String())
	}
}
