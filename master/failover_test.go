package master

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/internal/cluster/api"
	"fletch/test/fakeworker"
)

// depose makes another master lead, while the former leader still believes that it leads, like a master that was
// paused.
func (c *cluster) depose() *member {
	c.t.Helper()
	var old *member
	var belief *leader
	eventually(c.t, "the leader hands over", func() bool { // a transfer gives up after the election timeout
		old = c.leader()
		belief = old.master.leading.Load()
		return belief != nil && old.master.replica.Transfer(c.t.Context()) == nil
	})
	eventually(c.t, "another master leads", func() bool { return old.master.leading.Load() == nil && c.leader() != old })
	old.master.leading.Store(belief)
	return old
}

// A master that has a successor without knowing it answers no request from its old state.
func TestDeposedLeaderAnswersNothing(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	old := c.depose()
	defer old.master.leading.Store(nil)
	client, ctx := api.NewClusterClient(c.dial(old)), t.Context()
	if old.master.confirm(ctx, old.master.leading.Load().term) {
		t.Error("a quorum confirms the old term")
	}
	job := &api.GetJobRequest{Id: "job-1"}
	for name, ask := range map[string]func() error{
		"get":     func() error { _, err := client.GetJob(ctx, job); return err },
		"list":    func() error { _, err := client.ListJobs(ctx, &api.ListJobsRequest{}); return err },
		"explain": func() error { _, err := client.ExplainJob(ctx, job); return err },
		"audit":   func() error { _, err := client.Audit(ctx, &api.AuditRequest{}); return err },
		"cancel":  func() error { _, err := client.CancelJob(ctx, &api.CancelJobRequest{Id: "job-1"}); return err },
		"cancel a job that only the successor knows": func() error {
			_, err := client.CancelJob(ctx, &api.CancelJobRequest{Id: "job-2"})
			return err
		},
		"submit": func() error {
			_, err := client.Submit(ctx, &api.SubmitRequest{Id: "job-1", Graph: twoStages("/out", 10)})
			return err
		},
		"watch": func() error {
			stream, err := client.WatchJob(ctx, job)
			if err == nil {
				_, err = stream.Recv()
			}
			return err
		},
		"logs": func() error {
			stream, err := client.JobLogs(ctx, &api.JobLogsRequest{Id: "job-1"})
			if err == nil {
				_, err = stream.Recv()
			}
			return err
		},
	} {
		if _, notLeader := errors.AsType[*api.NotLeader](ask()); !notLeader {
			t.Errorf("%s: %v, want that it does not lead", name, ask())
		}
	}
	s, err := client.Status(ctx, &api.StatusRequest{})
	if err != nil || len(s.GetJobs()) > 0 || s.GetLeader() == old.config.Listen {
		t.Errorf("status: %v, %v", s, err)
	}
}

// A client submits a job, and the answer is lost with the leader. The client submits it again to the next leader. That
// succeeds, although the job's input is gone by now and its output exists. The job does not run again.
func TestSubmitAgainAfterFailover(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	var tasks atomic.Int32
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 2, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		tasks.Add(1)
		return succeed(ctx, job, start)
	}})
	dir := t.TempDir()
	input := filepath.Join(dir, "in.txt")
	if err := os.WriteFile(input, []byte("text\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := &api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(dir, "out"), 1)}
	r.Graph.Nodes[0].Source = &api.Input{Patterns: [][]byte{[]byte(input)}}
	c.submit(r)
	if j := c.wait("job-1"); j.GetState() != "succeeded" {
		t.Fatalf("the job is %s: %s", j.GetState(), j.GetError())
	}
	if err := os.Remove(input); err != nil {
		t.Fatal(err)
	}
	ran := tasks.Load()
	c.leader().stop()
	c.submit(r)
	if j := c.wait("job-1"); j.GetState() != "succeeded" || tasks.Load() != ran {
		t.Errorf("the job is %s after %d more attempts", j.GetState(), tasks.Load()-ran)
	}
}

// The leader stops while a job runs, or all masters stop and come back. The job continues: neither finished tasks nor
// healthy attempts run again.
func TestMastersGoInMidJob(t *testing.T) {
	t.Parallel()
	for name, restart := range map[string]func(*cluster){
		"leader": func(c *cluster) { c.leader().stop() },
		"all": func(c *cluster) {
			var stops sync.WaitGroup
			for _, m := range c.masters {
				stops.Go(m.stop)
			}
			stops.Wait()
			for _, m := range c.masters {
				c.start(m)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, 3)
			release := make(chan struct{})
			var maps, reduces atomic.Int32
			c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
				if start.GetTask().GetStage() == 0 {
					maps.Add(1)
				} else {
					reduces.Add(1)
					<-release
				}
				return succeed(ctx, job, start)
			}})
			output := filepath.Join(t.TempDir(), "out")
			c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10)})
			eventually(t, "the reduce tasks run", func() bool { return reduces.Load() > 0 })
			restart(c)
			ordered := reduces.Load()
			c.leader()
			close(release)
			if j := c.wait("job-1"); j.GetState() != "succeeded" {
				t.Fatalf("the job is %s: %s", j.GetState(), j.GetError())
			}
			if maps.Load() != 10 {
				t.Errorf("map tasks ran %d times, want 10: completed tasks must not run again", maps.Load())
			}
			if n := reduces.Load(); n > max(ordered, 4) {
				t.Errorf("reduce tasks ran %d times after %d: healthy attempts must continue", n, ordered)
			}
			if n := lines(t, output); n != 4 {
				t.Errorf("the output has %d lines, want 4", n)
			}
		})
	}
}
