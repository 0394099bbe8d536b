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

// TestUpgrade replaces the program of a running cluster: one process after the other is stopped in order and started with another build, the
// workers first. Each time a job is half done, and it must end before the next process stops: so it waits for one restart at most. A second
// job is submitted and must end while the process is away. The jobs come from clients of both builds.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	// A busy machine may take long to start a worker, while an attempt waits for what the worker holds, and to elect a leader.
	patience := harness.Patience.String()
	before := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 2, Memory: "512MiB", Slots: 4,
		Environment: []string{"FLETCH_LOST_AFTER=" + patience, "FLETCH_STUCK_AFTER=" + patience, "FLETCH_TIMEOUT=" + patience}})
	after := before.By(fletch.Another(t))
	dir := t.TempDir()
	pkg, err := filepath.Abs(packages["unruly"])
	harness.Must(t, err)
	harness.Must(t, fletch.Another(t).Build(pkg, dir+"/unruly.so"))
	type user struct {
		*harness.Cluster
		job string
	}
	users := []user{{before, plugin(t, "unruly")}, {after, dir + "/unruly.so"}}

	for i, p := range slices.Concat(before.Workers, before.Masters) {
		one, other := users[i%2], users[1-i%2]
		output := filepath.Join(dir, p.ID)
		id := one.Detach(t, "--single-attempts", "--partitions", "3", one.job, "--wait", output+".free", "--output", output)
		harness.Eventually(t, "the job is half done", func() bool { return halfDone(one.Job(t, id)) })
		harness.Must(t, syscall.Kill(p.PID, syscall.SIGTERM))
		harness.Must(t, os.WriteFile(output+".free", nil, 0o600)) // a worker finishes what it runs
		fletch.Gone(t, p.PID)
		other.Run(t, 0, "submit", "--quiet", other.job, "--output", output+".meanwhile")
		harness.Must(t, after.Up())
		one.Run(t, 0, "job", "wait", "--quiet", id)

		wantDigits(t, output)
		wantDigits(t, output+".meanwhile")
		if j := one.Job(t, id); repeated(j) > 0 {
			t.Errorf("%s was restarted: %d attempts of the job were made again: %+v", p.ID, repeated(j), j.Events)
		}
	}

	for by, outdated := range map[*harness.Cluster]bool{before: true, after: false} {
		if r := by.Run(t, 0, "cluster", "up", "--dir", by.Dir); strings.Contains(r.Stderr, "another build") != outdated {
			t.Errorf("a process was not replaced: %s", r.Stderr)
		}
	}
}
