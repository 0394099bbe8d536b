//go:build integration

package cluster

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/test/harness"
)

// The commits of the releases. make soak repeats the tests of the last one with the earlier ones.
const (
	release17   = "e85ef1ec"
	release18   = "39442aeb"
	release19   = "d64a6445"
	lastRelease = release19
)

var release = flag.String("release", lastRelease, "the commit of the release that tests mix with this tree")

// steadyLeader are the variables of a cluster that keeps its leader through a stall, because only the leader knows that
// a worker restarts. A leader that is shut down hands over at once, but the first election takes the whole timeout.
var steadyLeader = []string{"FLETCH_ELECTION_TIMEOUT=8s", "FLETCH_LEAVE_WITHIN=" + harness.Timeout.String()}

// TestUpgrade is a rolling upgrade from the last release: one process after the other is shut down gracefully and started from this tree, the
// workers first. Each time a job is half done, and it must end before the next process stops, so it waits for at most one restart. A second
// job is submitted and must end while the process is away. The clients and plugins of the two versions take turns.
//
// No finished task may run again. A task that reads from an absent worker gives up after a fixed time, so none may begin before the worker is back:
// a worker has three slots, which leaves one of the four waiting tasks on another worker.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	released, sources := fletch.Released(t, *release)
	dir := t.TempDir()
	harness.Must(t, released.Build(filepath.Join(sources, "test/cluster/testdata/jobs/unruly"), dir+"/released.so"))
	current := plugin(t, "unruly")
	before := released.Cluster(t, harness.Size{Masters: 3, Workers: 3, Memory: "768MiB", Slots: 3, Environment: steadyLeader})
	after := before.By(fletch)
	if old, now := before.Run(t, 0, "version").Stdout, after.Run(t, 0, "version").Stdout; strings.Fields(old)[1] == strings.Fields(now)[1] {
		t.Fatalf("this is no upgrade:\n%s%s", old, now)
	}
	type user struct {
		*harness.Cluster
		job string
	}
	users := []user{{before, dir + "/released.so"}, {after, current}}

	for i, p := range slices.Concat(before.Workers, before.Masters) {
		one, other := users[i%2], users[1-i%2]
		output := filepath.Join(dir, p.ID)
		id := one.Detach(t, "--single-attempts", "--partitions", "3", one.job, "--wait", p.ID, "--output", output)
		harness.Eventually(t, "the job is half done", func() bool { return halfDone(one.Job(t, id)) })
		// An attempt counts as running from its order on, when its executor may have no directory yet.
		harness.Eventually(t, "all tasks have begun", func() bool {
			return strings.Count(one.Run(t, 0, "job", "logs", id).Stdout, "number=") >= 8
		})
		harness.Must(t, syscall.Kill(p.PID, syscall.SIGTERM))
		touchInExecutors(t, filepath.Join(before.Dir, p.ID), p.ID) // a worker finishes what it runs
		fletch.Gone(t, p.PID)
		other.Run(t, 0, "submit", "--quiet", other.job, "--output", output+".meanwhile")
		harness.Must(t, after.Up())
		touchInExecutors(t, filepath.Join(before.Dir, "*"), p.ID)
		one.Run(t, 0, "job", "wait", "--quiet", id)

		wantDigits(t, output)
		wantDigits(t, output+".meanwhile")
		if j := one.Job(t, id); repeated(j) > 0 {
			t.Errorf("%s was restarted: %d attempts of the job were made again: %+v", p.ID, repeated(j), j.Events)
		}
	}

	// The upgraded cluster has kept all jobs, and still serves the released client.
	if list := before.Run(t, 0, "job", "list", "--json").Stdout; strings.Count(list, `"succeeded"`) != 2*len(before.Processes()) {
		t.Errorf("jobs are missing:\n%s", list)
	}
	for by, outdated := range map[*harness.Cluster]bool{before: true, after: false} {
		if r := by.Run(t, 0, "cluster", "up", "--dir", by.Dir); strings.Contains(r.Stderr, "another build") != outdated {
			t.Errorf("a process was not replaced: %s", r.Stderr)
		}
	}
}

// touchInExecutors creates a file in the working directory of each executor of the workers whose directories match a pattern.
func touchInExecutors(t *testing.T, workers, name string) {
	t.Helper()
	dirs, err := filepath.Glob(filepath.Join(workers, "work", "executor*"))
	harness.Must(t, err)
	for _, dir := range dirs {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); !os.IsNotExist(err) { // it may have ended
			harness.Must(t, err)
		}
	}
}

// TestRollback passes through the mixtures that TestUpgrade does not: a new master with a worker of the last release, and the master's return
// to that release. It can return while a job of the release is still running. To return to a release before 1.9 after a
// job with a logged plan, it has to be idle and shut down cleanly.
func TestRollback(t *testing.T) {
	t.Parallel()
	for _, commit := range slices.Compact([]string{release18, *release}) {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			rollBackTo(t, commit)
		})
	}
}

func rollBackTo(t *testing.T, commit string) {
	released, sources := fletch.Released(t, commit)
	dir := t.TempDir()
	harness.Must(t, released.Build(filepath.Join(sources, "test/cluster/testdata/jobs/unruly"), dir+"/released.so"))
	before := released.Cluster(t, harness.Size{Masters: 1, Workers: 1, Memory: "512MiB", Slots: 8})
	after := before.By(fletch)
	useBothVersions := func(output string) {
		after.Run(t, 0, "submit", "--quiet", plugin(t, "unruly"), "--output", output+".new")
		wantDigits(t, output+".new")
		before.Complains(t, 1, "already exists", "submit", "--quiet", dir+"/released.so", "--output", output+".new")
		before.Run(t, 1, "submit", "--quiet", dir+"/released.so", "--do", "error", "--output", output+".failed")
		harness.Eventually(t, "nothing is staged", func() bool { return len(staged(t, dir)) == 0 })
	}
	turns := []*harness.Cluster{before, after, before, after}
	output := dir + "/running"
	id := before.Detach(t, "--single-attempts", "--partitions", "3", dir+"/released.so", "--wait", output+".free", "--output", output)
	for i, next := range turns[1:] {
		harness.Eventually(t, "the job is half done", func() bool { return halfDone(before.Job(t, id)) })
		fletch.Kill(t, turns[i].Masters[0].PID)
		harness.Must(t, next.Up())
	}
	harness.Must(t, os.WriteFile(output+".free", nil, 0o600))
	before.Run(t, 0, "job", "wait", "--quiet", id)
	wantDigits(t, output)
	useBothVersions(dir + "/upgraded")
	redo := []string{"submit", "--id", "monday", "--redo", plugin(t, "unruly"), "--output", dir + "/redone"}
	after.Complains(t, 1, "need version 1.10: upgrade the worker", redo...)
	for _, command := range []string{"runs list", "run --id monday --redo", "submit --id monday --rebuild"} {
		args := append(strings.Fields(command), dir+"/released.so", "--output", dir+"/redone")
		after.Complains(t, 1, "built with version 1.10", args...)
	}
	jobs := before.Run(t, 0, "job", "list", "--json").Stdout

	fletch.Kill(t, after.Masters[0].PID)
	if commit == release17 || commit == release18 {
		if err := before.Up(); err == nil || !strings.Contains(err.Error()+before.Logs(), "run the newer version") {
			t.Fatalf("the release has started with a logged plan in its log: %v", err)
		}
		harness.Must(t, after.Up())
		after.Run(t, 0, "job", "list") // it has applied its log
		harness.Must(t, syscall.Kill(after.Masters[0].PID, syscall.SIGTERM))
		fletch.Gone(t, after.Masters[0].PID)
	}
	harness.Must(t, before.Up())
	if kept := before.Run(t, 0, "job", "list", "--json").Stdout; strings.Count(kept, `"id"`) != strings.Count(jobs, `"id"`) || strings.Count(kept, `"succeeded"`) != 2 {
		t.Errorf("the release has the jobs\n%s\nof\n%s", kept, jobs)
	}
	useBothVersions(dir + "/returned")
	after.Complains(t, 1, "newer than the cluster's masters", redo...)
}
