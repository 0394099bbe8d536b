//go:build integration

package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/client"
	"fletch/internal/submit/describe"
	"fletch/report"
	"fletch/test/harness"
)

// TestBuilds has three workers of another build of fletch than the job's plugin, and one of the same. The job names no program that opens
// its plugin, as with clients of earlier versions, so the workers open it themselves. That one must do all the work, and no attempt may be
// lost. While it is away, the job waits and says for what.
func TestBuilds(t *testing.T) {
	t.Parallel()
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 1, Memory: "256MiB", Slots: 4})
	for i := range 3 {
		startWorker(t, c.By(fletch.Another(t)), fmt.Sprint("other", i+1))
	}
	var fits client.Worker
	harness.Await(t, func() error {
		workers := c.Status(t).Workers
		builds := map[string]int{}
		for _, w := range workers {
			builds[w.Build]++
		}
		i := slices.IndexFunc(workers, func(w client.Worker) bool { return builds[w.Build] == 1 })
		if len(workers) != 4 || len(builds) != 2 || i < 0 {
			return fmt.Errorf("want three workers of one build and one of another: %+v", workers)
		}
		fits = workers[i]
		return nil
	})

	dir := t.TempDir()
	job, args := pluginAlone(t, "unruly"), []string{"--wait", dir + "/free", "--output", dir + "/out"}
	described, err := describe.Job(t.Context(), describe.Config{Executable: c.Command(t.Context()).Path, Path: job, Args: args})
	harness.Must(t, err)
	id, err := submitAlone(t, c, job, described.Graph, args...)
	harness.Must(t, err)
	harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, id)) })
	fletch.Kill(t, fits.PID)
	harness.Await(t, func() error {
		if j := c.Job(t, id); !strings.Contains(j.Waits, "other1, other2, other3: the job's plugin was built for another fletch (-tags: the plugin has none, the worker's another") {
			return fmt.Errorf("the job waits for %q", j.Waits)
		}
		return nil
	})
	harness.Must(t, c.Up())
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	wantDigits(t, dir+"/out")
	if j := c.Job(t, id); j.State != report.Succeeded || slices.ContainsFunc(j.Events, func(e report.Event) bool { return strings.Contains(e.Text, "failed on other") }) {
		t.Errorf("the job is %s: %+v", j.State, j.Events)
	}
	for _, w := range c.Status(t).Workers {
		started := (&harness.Process{ID: w.ID, Address: w.Address}).Metric(t, "fletch_worker_attempts_started_total")
		if (started > 0) != (w.Build == fits.Build) {
			t.Errorf("%s of build %s was given %.0f attempts", w.ID, w.Build, started)
		}
	}
}

// startWorker starts a worker that ends with the test.
func startWorker(t *testing.T, c *harness.Cluster, id string) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	w := c.Command(ctx, "worker", "--id", id, "--dir", filepath.Join(t.TempDir(), id), "--master", c.Addresses(), "--memory", "64MiB")
	harness.Must(t, w.Start())
	t.Cleanup(func() {
		cancel()
		if err := w.Wait(); err == nil {
			t.Errorf("worker %s has ended by itself", id)
		}
	})
}
