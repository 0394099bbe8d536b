//go:build integration

package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"fletch/test/harness"
)

// steadyLeader are the variables of a cluster that keeps its leader through a stall, because only the leader knows that
// a worker restarts. A leader that is shut down hands over at once, but the first election takes the whole timeout.
var steadyLeader = []string{"FLETCH_ELECTION_TIMEOUT=8s", "FLETCH_LEAVE_WITHIN=" + harness.Timeout.String()}

// TestUpgrade is a rolling restart with another build of the same protocol: one process after the other is shut down
// gracefully and replaced, the workers first. Each time a job is half done, and it must end before the next process
// stops, so it waits for at most one restart. A second job is submitted and must end while the process is away.
// The clients of the two builds take turns.
//
// No finished task may run again. A task that reads from an absent worker gives up after a fixed time, so none may begin before the worker is back:
// a worker has three slots, which leaves one of the four waiting tasks on another worker.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	job := plugin(t, "unruly")
	size := harness.Size{Masters: 3, Workers: 3, Memory: "768MiB", Slots: 3, Environment: steadyLeader}
	before := fletch.Cluster(t, size)
	after := before.By(fletch.Another(t))
	users := []*harness.Cluster{before, after}

	for i, p := range slices.Concat(before.Workers, before.Masters) {
		one, other := users[i%2], users[1-i%2]
		output := filepath.Join(dir, p.ID)
		id := one.Detach(t, "--single-attempts", "--partitions", "3", job, "--wait", p.ID, "--output", output)
		harness.Eventually(t, "the job is half done", func() bool { return halfDone(one.Job(t, id)) })
		// An attempt counts as running from its order on, when its executor may have no directory yet.
		harness.Eventually(t, "all tasks have begun", func() bool {
			return strings.Count(one.Run(t, 0, "job", "logs", id).Stdout, "number=") >= 8
		})
		harness.Must(t, syscall.Kill(p.PID, syscall.SIGTERM))
		touchInExecutors(t, filepath.Join(before.Dir, p.ID), p.ID) // a worker finishes what it runs
		fletch.Gone(t, p.PID)
		other.Run(t, 0, "submit", "--quiet", job, "--output", output+".meanwhile")
		harness.Must(t, after.Up())
		touchInExecutors(t, filepath.Join(before.Dir, "*"), p.ID)
		one.Run(t, 0, "job", "wait", "--quiet", id)

		wantDigits(t, output)
		wantDigits(t, output+".meanwhile")
		if j := one.Job(t, id); repeated(j) > 0 {
			t.Errorf("%s was restarted: %d attempts of the job were made again: %+v", p.ID, repeated(j), j.Events)
		}
	}

	// The upgraded cluster has kept all jobs, and still serves the client of the first build.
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
