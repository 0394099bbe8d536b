//go:build integration

package cluster

import (
	"bytes"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/test/harness"
	"fletch/test/mockapi"
)

// noTimeout keeps enrich from repeating a call that a test holds.
const noTimeout = "--timeout=1h"

// concatenated returns the parts of an output in their order.
func concatenated(t *testing.T, dir string) string {
	t.Helper()
	var text bytes.Buffer
	parts := harness.Parts(t, dir)
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		text.Write(parts[name])
	}
	return text.String()
}

func awaitInFlight(t *testing.T, service *mockapi.Service, n int) {
	t.Helper()
	harness.Eventually(t, "the calls to be in flight", func() bool { now, _ := service.InFlight(); return now == n })
}

// TestCallsFillNoSlot holds all calls of a job on a cluster with fewer slots than the job has tasks.
func TestCallsFillNoSlot(t *testing.T) {
	t.Parallel()
	enrich, wordcount, dir := plugin(t, "enrich"), plugin(t, "wordcount"), t.TempDir()
	c := fletch.Cluster(t, harness.Size{Masters: 1, Workers: 2, Memory: "1GiB", Slots: 1})
	service := mockapi.Start(t)
	input, want := mockapi.Input(t, 1000)
	service.Hold(0)
	id := c.Detach(t, enrich, "--input", input, "--url", service.URL, "--concurrency", "100", noTimeout, "--output", dir+"/out")
	awaitInFlight(t, service, 100)
	harness.Eventually(t, "the status to show the calls", func() bool { return c.Job(t, id).Stages[1].Metrics.Calls.InFlight == 100 })
	c.Run(t, 0, "submit", wordcount, "--input", texts(t), "--output", dir+"/counts")
	service.Release()
	c.Run(t, 0, "job", "wait", id)
	if _, peak := service.InFlight(); peak != 100 || len(service.Calls()) != 1000 || concatenated(t, dir+"/out") != want {
		t.Errorf("%d calls, up to %d at once, and the output:\n%.500s", len(service.Calls()), peak, concatenated(t, dir+"/out"))
	}
}

// TestClusterRepeatsNoCall has a sort, a broadcast to itself, a record that fails, and one task that is much slower than the others.
func TestClusterRepeatsNoCall(t *testing.T) {
	t.Parallel()
	job, c, service, out := plugin(t, "calls"), sharedCluster(t), mockapi.Start(t), t.TempDir()+"/out"
	input, _ := mockapi.Input(t, 500)
	service.Hold(499)
	id := c.Detach(t, "--max-failed-records", "5", "--partitions", "3", job, "--input", input, "--url", service.URL, "--output", out)
	harness.Eventually(t, "the last task to be slow enough for a second attempt", func() bool {
		calls := c.Job(t, id).Stages
		return len(calls) > 1 && calls[1].Completed == 15 && calls[1].Seconds > 3
	})
	service.Release()
	c.Run(t, 0, "job", "wait", id)
	lines := strings.Split(strings.TrimSpace(concatenated(t, out)), "\n")
	if len(service.Calls()) != 500 || len(lines) != 499 || !slices.IsSorted(lines) || c.Job(t, id).Stages[1].Attempts != 16 {
		t.Errorf("%d calls in %d attempts, and %d lines", len(service.Calls()), c.Job(t, id).Stages[1].Attempts, len(lines))
	}
}

// TestFailedJobKeepsItsResults fails the last call of a job, and runs the job again.
func TestFailedJobKeepsItsResults(t *testing.T) {
	t.Parallel()
	job, c, service, dir := plugin(t, "enrich"), sharedCluster(t), mockapi.Start(t), t.TempDir()
	input, want := mockapi.Input(t, 1000)
	args := []string{"submit", job, "--input", input, "--url", service.URL, noTimeout, "--saved", dir + "/saved", "--output", dir + "/out"}
	service.SetStatus(func(n int, _ string) int {
		return map[bool]int{false: http.StatusOK, true: http.StatusNotFound}[n == 999]
	})
	service.Hold(999)
	id := c.Detach(t, args[1:]...)
	harness.Eventually(t, "the other results to be saved", func() bool { return len(mockapi.Saved(t, dir+"/saved")) == 999 })
	service.Release()
	c.Complains(t, 1, "HTTP 404", "job", "wait", id)
	c.Run(t, 0, args...)
	if len(service.Calls()) != 1001 || concatenated(t, dir+"/out") != want {
		t.Errorf("%d calls, and the output:\n%.500s", len(service.Calls()), concatenated(t, dir+"/out"))
	}
}

// TestKilledWorkerRepeatsCallsInFlight kills a worker when 600 results are saved and 32 calls are in flight.
func TestKilledWorkerRepeatsCallsInFlight(t *testing.T) {
	t.Parallel()
	job, c, service, dir := plugin(t, "enrich"), ownCluster(t), mockapi.Start(t), t.TempDir()
	input, want := mockapi.Input(t, 4000)
	service.Hold(600)
	id := c.Detach(t, job, "--input", input, "--url", service.URL, "--concurrency", "32", noTimeout, "--saved", dir+"/saved", "--output", dir+"/out")
	awaitInFlight(t, service, 32)
	harness.Eventually(t, "the results to be saved", func() bool { return len(mockapi.Saved(t, dir+"/saved")) == 600 })
	fletch.Kill(t, c.Workers[0].PID)
	// The worker had half of the tasks and of the calls. The other one takes over both.
	harness.Eventually(t, "its calls to be made again", func() bool { return len(service.Calls()) == 600+32+16 })
	awaitInFlight(t, service, 32) // the service notices the killed connections late, so its peak counts only from here
	service.ResetPeak()
	service.Release()
	c.Run(t, 0, "job", "wait", id)
	if _, peak := service.InFlight(); peak != 32 || len(service.Calls()) != 4016 || concatenated(t, dir+"/out") != want {
		t.Errorf("%d calls, up to %d at once, and the output:\n%.500s", len(service.Calls()), peak, concatenated(t, dir+"/out"))
	}
}

// TestRefusedRequestFailsAlone has a service that always answers one request with 429. Two workers share the limit that it would pause.
func TestRefusedRequestFailsAlone(t *testing.T) {
	t.Parallel()
	job, c, service, dir := plugin(t, "enrich"), sharedCluster(t), mockapi.Start(t), t.TempDir()
	input, _ := mockapi.Input(t, 600)
	var first atomic.Pointer[string]
	var answered atomic.Int32
	service.SetStatus(func(_ int, id string) int {
		if first.CompareAndSwap(nil, &id); id == *first.Load() {
			return http.StatusTooManyRequests
		}
		answered.Add(1)
		return http.StatusOK
	})
	id := c.Detach(t, job, "--input", input, "--url", service.URL, "--rate", "400", noTimeout, "--output", dir+"/out", "--failed", dir+"/failed")
	harness.Eventually(t, "the other requests to be answered", func() bool { return answered.Load() >= 599 })
	service.SetRetryAfter("7200") // saves a minute of retries, and would fail the job if the request were not known to be at fault
	c.Run(t, 0, "job", "wait", id)
	results, failed := concatenated(t, dir+"/out"), concatenated(t, dir+"/failed")
	if strings.Count(results, "\n") != 599 || strings.Count(failed, "\n") != 1 || !strings.Contains(failed, "keeps refusing this request") {
		t.Errorf("%d results, and the failures %s", strings.Count(results, "\n"), failed)
	}
}

// TestJobsShareALimit runs two jobs on two workers, and has the service refuse one call.
func TestJobsShareALimit(t *testing.T) {
	t.Parallel()
	job, c, service, dir := plugin(t, "enrich"), sharedCluster(t), mockapi.Start(t), t.TempDir()
	input, want := mockapi.Input(t, 400)
	var refused atomic.Int32
	service.SetStatus(func(n int, _ string) int {
		if n == 100 && refused.Add(1) == 1 {
			return http.StatusTooManyRequests
		}
		return http.StatusOK
	})
	var ids []string
	for _, name := range []string{"a", "b"} {
		ids = append(ids, c.Detach(t, job, "--input", input, "--url", service.URL, "--concurrency", "8", "--rate", "200", "--output", filepath.Join(dir, name)))
	}
	for i, name := range []string{"a", "b"} {
		if c.Run(t, 0, "job", "wait", ids[i]); concatenated(t, filepath.Join(dir, name)) != want {
			t.Errorf("the output of job %s is wrong", name)
		}
	}
	if service.CheckRate(t, 200, 16); len(service.Calls()) != 801 {
		t.Errorf("%d calls", len(service.Calls()))
	}
}
