//go:build integration

package chaos

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"fletch/test/harness"
	"fletch/test/servers"
)

// TestRetriesAfterRelease continues what a program of version 1.8 has written, or has left unfinished.
func TestRetriesAfterRelease(t *testing.T) {
	released := buildJob(t, retriedJob, harness.ReleasedSources(t, "39442aeb"))
	l := newLane(t, servers.Postgres(t), "lane", buildJob(t, retriedJob, "."))
	old := func(r *trial) *command {
		c := r.process("")
		c.Path = released
		return c
	}
	for _, kind := range []string{"directory", "store"} {
		t.Run("consumed files,"+kind, func(t *testing.T) { l.begin(t, pipeline{"new", "none", []string{kind}, false}).continueList(old) })
		t.Run("reservation,"+kind, func(t *testing.T) { l.begin(t, pipeline{"new", "call", []string{kind}, false}).respectReservation(old) })
	}
	for _, p := range []pipeline{
		{"files", "checkpoint", []string{"directory", "table"}, false},
		{"table", "checkpoint", []string{"store", "table"}, false},
		{"table", "checkpoint", []string{"table", "table"}, false},
	} {
		t.Run("checkpoint,"+p.outputs[0], func(t *testing.T) { l.begin(t, p).resumeBetweenOutputs(old) })
	}
}

// continueList adds to an output with a list of consumed files: without a name, and with one.
func (r *trial) continueList(old func(*trial) *command) {
	r.arrive()
	r.succeed(old(r))
	r.unchanged("a run without new files", func() { r.succeed(r.process("")) })
	for _, run := range []string{"", "monday", "tuesday"} {
		r.named = run != ""
		r.arrive()
		r.succeed(r.process(run))
		r.expect(r.records)
	}
	r.arrive()
	r.unchanged("a run that has succeeded", func() { r.succeed(r.process("monday")) })
	r.nothingLeft()
}

// resumeBetweenOutputs resumes a job whose second output has refused its records.
func (r *trial) resumeBetweenOutputs(old func(*trial) *command) {
	r.arrive()
	original := r.records
	r.sql("ALTER TABLE out1 ADD CONSTRAINT refuses CHECK (id <> 3)")
	if code := old(r).start().wait(); code != 1 || len(r.read(0)) != original || len(r.read(1)) != 0 {
		r.t.Fatalf("the job has not failed between its outputs: exit code %d", code)
	}
	r.sql("ALTER TABLE out1 DROP CONSTRAINT refuses")
	if r.source == "table" { // so only the checkpoint has the original records
		r.arrive()
	}
	c := r.process("")
	c.Env = append(c.Env, "FLETCH_RESUME=1")
	r.succeed(c)
	r.expect(original)
	r.nothingLeft()
}

// respectReservation freezes a job that has no lease, and can't be fenced. It keeps its output in a store until its process has ended. On a disk, the
// first job to commit wins.
func (r *trial) respectReservation(old func(*trial) *command) {
	r.arrive()
	r.service.Hold(0)
	frozen := old(r).start()
	harness.Eventually(r.t, "the job calls the service", func() bool { return len(r.service.Calls()) > 0 })
	harness.Must(r.t, frozen.Process.Signal(syscall.SIGSTOP))
	r.awaitStop(frozen.Process.Pid)
	r.service.Release()

	r.named = true
	c := r.process("monday").start()
	code, reservation := c.wait(), filepath.Join(r.dir, ".out0.fletch-*", "lock")
	if r.outputs[0] == "store" {
		if reservation = filepath.Join(r.store.Dir, "out0", "_temporary", "fletch"); code != 1 || !strings.Contains(c.output(), "is writing") {
			r.t.Errorf("a run was not refused the reserved output: exit code %d", code)
		}
	}
	if kept, err := filepath.Glob(reservation); err != nil || len(kept) != 1 {
		r.t.Fatalf("the reservation of a living process is gone: %v", err)
	}
	frozen.kill()
	r.succeed(r.process("monday"))
	r.arrive()
	r.succeed(r.process("tuesday"))
	r.expect(r.records)
	r.nothingLeft()
}
