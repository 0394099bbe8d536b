//go:build machines

package kubernetes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/report"
	"fletch/test/harness"
)

// job is a run of testdata/job. Its last stage waits at a gate, so that a test can disturb the cluster while the first one's blocks are needed.
type job struct {
	id, output string
	sandbox    string
	atGate     atomic.Bool
	open       func()
}

func (r *release) submit(t *testing.T, args ...string) *job {
	t.Helper()
	opened := make(chan struct{})
	j := &job{sandbox: cmp.Or(r.sandbox, "landlock"), output: filepath.Join(r.store.Dir, t.Name()), open: sync.OnceFunc(func() { close(opened) })}
	listener, err := net.Listen("tcp", nodeAddress+":0")
	harness.Must(t, err)
	gate := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		j.atGate.Store(true)
		<-opened
	})}}
	gate.Start()
	t.Cleanup(gate.Close)
	t.Cleanup(j.open)
	j.id = run(t, "fletch submit --detach --single-attempts %s --input s3://bucket/input --output s3://bucket/%s --gate %s %s",
		r.plugin, t.Name(), strings.Replace(gate.URL, nodeAddress, "test", 1), strings.Join(args, " "))
	return j
}

// hold submits a job, and waits until its first stage has finished.
func (r *release) hold(t *testing.T) *job {
	t.Helper()
	j := r.submit(t)
	harness.Await(t, func() error {
		if j.atGate.Load() {
			return nil
		}
		return fmt.Errorf("the job is not at the gate:\n%s", run(t, "fletch job status %s", j.id))
	})
	return j
}

// finish opens the gate. It checks the result, and that no finished task has run again.
func (j *job) finish(t *testing.T) {
	t.Helper()
	j.open()
	var ended report.Job
	harness.Must(t, json.Unmarshal([]byte(run(t, "fletch job wait --json --timeout 3m %s", j.id)), &ended))
	if first := ended.Stages[0]; first.Attempts != first.Tasks {
		t.Errorf("%d tasks took %d attempts: %v", first.Tasks, first.Attempts, ended.Events)
	}
	var lines []string
	for _, part := range harness.Parts(t, j.output) {
		lines = slices.AppendSeq(lines, strings.Lines(string(part)))
	}
	slices.Sort(lines)
	if got, want := strings.Join(lines, ""), fmt.Sprintf("a 2000 sandbox=%s\nb 1000 sandbox=%[1]s\n", j.sandbox); got != want {
		t.Errorf("the output is %q, want %q", got, want)
	}
}
