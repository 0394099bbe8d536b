package master

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/files/publish"
	"fletch/internal/cluster/api"
	"fletch/master/state"
	"fletch/test/fakeworker"
)

// TestCancelDuringPublish cancels a job whose commit is decided. That is too late.
func TestCancelDuringPublish(t *testing.T) {
	c := newCluster(t, 1)
	l := c.leader().master.leading.Load()
	output := filepath.Join(t.TempDir(), "out")
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10)})
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: succeed})
	eventually(t, "the commit is decided", func() (decided bool) {
		l.replica.Read(func(s *state.Machine) { decided = s.Job("job-1").Decided })
		return decided
	})
	if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "job-1"}); err == nil || fault.ClassOf(err) != fault.Fenced {
		t.Errorf("cancel: %v", err)
	}
	if j := c.wait("job-1"); j.GetState() != "succeeded" || lines(t, output) != 4 {
		t.Errorf("the job is %s: %s", j.GetState(), j.GetError())
	}
}

// TestOutputAppears creates a file in place of an output while the job runs. The job fails at once, without more tries.
func TestOutputAppears(t *testing.T) {
	c := newCluster(t, 1)
	output := filepath.Join(t.TempDir(), "out")
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		if err := os.MkdirAll(output, 0o700); err != nil {
			t.Error(err)
		}
		return succeed(ctx, job, start)
	}})
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10)})
	j := c.wait("job-1")
	if j.GetState() != "failed" || !strings.Contains(j.GetError(), "appeared while the job ran") {
		t.Errorf("the job is %s: %s", j.GetState(), j.GetError())
	}
	for _, e := range j.GetEvents() {
		if strings.Contains(e.GetText(), "trying again") {
			t.Errorf("unexpected event: %s", e.GetText())
		}
	}
}

// TestLeftOverOutput leaves an output reserved for a job that has ended, as a worker may do that was cut off.
func TestLeftOverOutput(t *testing.T) {
	c := newCluster(t, 1)
	dir := t.TempDir()
	output := filepath.Join(dir, "out")
	staged := func() bool {
		entries, err := os.ReadDir(dir)
		return err != nil || len(entries) > 0
	}
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		if job.GetJob() == "old-job" {
			return nil
		}
		return succeed(ctx, job, start)
	}})
	c.submit(&api.SubmitRequest{Id: "old-job", Graph: twoStages(output, 10)})
	eventually(t, "the output is staged", staged)
	if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "old-job"}); err != nil {
		t.Fatal(err)
	}
	graph, err := twoStages(output, 10).Plan()
	if err != nil {
		t.Fatal(err)
	}
	sink := graph.Nodes[len(graph.Nodes)-1]
	eventually(t, "the output is released", func() bool { return !staged() })
	if err := publish.Stage(publish.OutputID("old-job", sink.ID), *sink.Sink); err != nil {
		t.Fatal(err)
	}
	c.submit(&api.SubmitRequest{Id: "job-2", Graph: twoStages(output, 10)})
	if j := c.wait("job-2"); j.GetState() != "succeeded" || lines(t, output) != 4 {
		t.Errorf("the job is %s: %s", j.GetState(), j.GetError())
	}
}
