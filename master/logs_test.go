package master

import (
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
	"fletch/test/fakeworker"
	"fletch/test/loopback"
)

// logServer is a worker that serves a job's log.
func logServer(t *testing.T, serve http.HandlerFunc) (address string) {
	t.Helper()
	s := httptest.NewServer(serve)
	t.Cleanup(s.Close)
	return strings.TrimPrefix(s.URL, "http://")
}

// logs returns all lines of a job's log.
func (c *cluster) logs(r *api.JobLogsRequest) iter.Seq[*api.LogLine] {
	return func(yield func(*api.LogLine) bool) {
		stream, err := c.client().JobLogs(c.t.Context(), r)
		for err == nil {
			var line *api.LogLine
			if line, err = stream.Recv(); err == nil && !yield(line) {
				return
			}
		}
		if err != io.EOF {
			c.t.Fatal(err)
		}
	}
}

// TestJobLogs follows a log with four workers: one has it, one has it later, one redirects the request, and one does
// not serve it.
func TestJobLogs(t *testing.T) {
	c := newCluster(t, 1)
	var asked, elsewhere, second atomic.Int32
	target := logServer(t, func(http.ResponseWriter, *http.Request) { elsewhere.Add(1) })
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: hangs(&second), Address: logServer(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"time":"2026-01-02T03:04:05Z","attempt":"a","level":"INFO","text":"%s %s"}`+"\n", r.URL.Path, r.URL.RawQuery)
		fmt.Fprintln(w, `{"time":"2026-01-02T03:04:06Z","attempt":"a","level":"INFO","text":"again"}`)
	})})
	c.worker(&fakeworker.Worker{ID: "w2", Slots: 1, Attempt: hangs(&second), Address: logServer(t, func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1) == 1 {
			http.NotFound(w, r)
			return
		}
		fmt.Fprintln(w, `{"time":"2026-01-02T03:04:05Z","level":"stdout","text":"later"}`)
	})})
	c.worker(&fakeworker.Worker{ID: "w3", Slots: 1, Attempt: hangs(&second), Address: logServer(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "http://"+target, http.StatusFound)
	})})
	closedPort := loopback.Address()
	c.worker(&fakeworker.Worker{ID: "w4", Slots: 1, Attempt: hangs(&second), Address: closedPort})
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	eventually(t, "the job runs", func() bool { return second.Load() > 0 })

	var lines []string
	for line := range c.logs(&api.JobLogsRequest{Id: "job-1", Follow: true}) {
		text, _, _ := strings.Cut(line.GetText(), ": dial")
		if lines = append(lines, line.GetWorker()+" "+text); len(lines) == 5 { // these are all lines
			if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "job-1"}); err != nil {
				t.Fatal(err)
			}
		}
	}
	slices.Sort(lines)
	want := []string{
		"w1 /v1/jobs/job-1/logs follow=1", "w1 again", "w2 later",
		"w3 can't read the log of this worker: it answers 302 Found",
		`w4 can't read the log of this worker: Get "http://` + closedPort + `/v1/jobs/job-1/logs?follow=1"`,
	}
	if !slices.Equal(lines, want) || elsewhere.Load() > 0 {
		t.Errorf("lines %q, want %q; %d requests went elsewhere", lines, want, elsewhere.Load())
	}
	stream, err := c.client().JobLogs(t.Context(), &api.JobLogsRequest{Id: "job-2"})
	if err == nil {
		_, err = stream.Recv()
	}
	if err == nil || !strings.Contains(err.Error(), "there is no job job-2") {
		t.Errorf("the log of a job that is not there: %v", err)
	}
}

// TestLogsOfLostWorkers reads the logs of two jobs. A worker was lost after the first one was submitted.
func TestLogsOfLostWorkers(t *testing.T) {
	c := newCluster(t, 1)
	empty := logServer(t, http.NotFound)
	broken := logServer(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) }) // or the master may store its log
	stop := c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: succeed, Address: broken})
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	c.wait("job-1")
	stop()
	l := c.leader().master.leading.Load()
	worker := state.Worker{}
	l.replica.Read(func(s *state.Machine) { worker, _ = s.Worker("w1") })
	if err := l.apply(t.Context(), state.Lose{Worker: "w1", Epoch: worker.Epoch, At: time.Now()}); err != nil {
		t.Fatal(err)
	}
	c.worker(&fakeworker.Worker{ID: "w2", Slots: 10, Attempt: succeed, Address: empty})
	c.submit(&api.SubmitRequest{Id: "job-2", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	c.wait("job-2")
	for job, want := range map[string]string{"job-1": "w1 WARN can't read the log of this worker: the worker is gone", "job-2": ""} {
		var lines string
		for line := range c.logs(&api.JobLogsRequest{Id: job}) {
			lines += fmt.Sprintln(line.GetWorker(), line.GetLevel(), line.GetText())
		}
		if !strings.HasPrefix(lines, want) || (lines == "") != (want == "") {
			t.Errorf("%s: %q, want %q", job, lines, want)
		}
	}
}

// TestLongLogs reads logs of a job that has ended. The master has stored less than the worker still has.
func TestLongLogs(t *testing.T) {
	c := newCluster(t, 1)
	const lines = 1500
	long := strings.Repeat("x", 5000)
	var gone atomic.Bool
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: succeed, Address: logServer(t, func(w http.ResponseWriter, r *http.Request) {
		if gone.Load() {
			http.NotFound(w, r)
			return
		}
		for range lines {
			fmt.Fprintf(w, `{"time":"2026-01-02T03:04:05Z","attempt":"a","level":"INFO","text":"%s"}`+"\n", long)
		}
		fmt.Fprintf(w, `{"time":"2026-01-02T03:04:05Z","level":"stderr","text":"%s"}`+"\n", strings.Repeat("y", 60<<10))
	})})
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	c.wait("job-1")
	eventually(t, "the log is stored", func() bool {
		stored, _, err := c.leader().master.archive.Logs("job-1")
		return err == nil && stored.Close() == nil
	})
	n, longest := 0, 0
	for line := range c.logs(&api.JobLogsRequest{Id: "job-1"}) {
		n, longest = n+1, max(longest, len(line.GetText()))
	}
	if n != lines+1 || longest != 60<<10 {
		t.Errorf("%d lines, the longest with %d bytes", n, longest)
	}
	gone.Store(true)
	n = 0
	for range c.logs(&api.JobLogsRequest{Id: "job-1"}) {
		n++
	}
	if n < lines/2 || n >= lines {
		t.Errorf("%d lines are left without the worker", n)
	}
}
