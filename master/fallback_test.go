package master

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"fletch/api"
	"fletch/engine/plan"
	"fletch/master/state"
	"fletch/storage"
)

// TestFallback lets the leader's own file systems fail a job, or hang. Another master stages its output.
func TestFallback(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	l := c.leader().master.leading.Load()
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	var j *state.Job
	l.replica.Read(func(s *state.Machine) { j = s.Job("job-1") })

	e := l.outputs(stageOutputs, j)
	e.local = func() (struct{}, error) { return struct{}{}, errTest }
	if _, err := e.do(t.Context()); err != nil {
		t.Errorf("it fails here: %v", err)
	}
	hangs := make(chan struct{})
	e.localTimeout, e.local = 10*time.Millisecond, func() (struct{}, error) { <-hangs; return struct{}{}, errTest }
	for range 2 { // in the second round the first call still hangs
		if _, err := e.do(t.Context()); err != nil {
			t.Errorf("it hangs here: %v", err)
		}
	}
	close(hangs)

	if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "job-1"}); err != nil {
		t.Fatal(err)
	}
	for _, m := range c.masters {
		eventually(t, "all masters know of the job's end", func() (ended bool) {
			m.master.replica.Read(func(s *state.Machine) { ended = s.Job("job-1") != nil && s.Job("job-1").Status.Ended() })
			return ended
		})
	}
	e = l.outputs(stageOutputs, j)
	e.local = func() (struct{}, error) { return struct{}{}, errTest }
	if _, err := e.do(t.Context()); !errors.Is(err, errTest) {
		t.Errorf("the output of a job that has ended was staged: %v", err)
	}
}

// TestFallbackFindsSomething puts a file where an output should be. Other masters may lack that file system, so none is
// asked.
func TestFallbackFindsSomething(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	here := storage.Vacant(plan.Location{Path: t.TempDir()})
	e := fallback[int]{
		master: c.leader().master,
		local:  func() (int, error) { return 0, fmt.Errorf("the sink: %w", here) },
		remote: func(context.Context, api.ClusterClient) (int, error) { return 1, nil },
	}
	if _, err := e.do(t.Context()); !errors.Is(err, here) {
		t.Errorf("the output exists here, and the answer is: %v", err)
	}
}

// TestFallbackWithoutAll stops a master that may have the file system which the others lack.
func TestFallbackWithoutAll(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	e := fallback[int]{
		master: c.leader().master,
		local:  func() (int, error) { return 0, errTest },
		remote: func(context.Context, api.ClusterClient) (int, error) { return 0, errTest },
	}
	for _, away := range []bool{false, true} {
		if _, err := e.do(t.Context()); !errors.Is(err, errTest) || e.unreachable != away {
			t.Errorf("a master is away: %t, want %t; %v", e.unreachable, away, err)
		}
		for _, m := range c.masters {
			if !away && m.master != e.master {
				m.stop()
				break
			}
		}
	}
}

// TestFallbackTakesTime lets a master take longer than it may take before the others are asked, while no other master
// succeeds.
func TestFallbackTakesTime(t *testing.T) {
	c := newCluster(t, 1)
	asked := make(chan struct{})
	e := fallback[int]{master: c.leader().master, localTimeout: time.Millisecond, local: func() (int, error) { <-asked; return 7, nil }}
	if _, err := e.do(t.Context()); !errors.Is(err, errHangs) {
		t.Errorf("once: %v", err)
	}
	time.AfterFunc(10*time.Millisecond, func() { close(asked) })
	if value, err := e.finish(t.Context(), testTimeout); value != 7 || err != nil {
		t.Errorf("to its end: %d, %v", value, err)
	}
	e.local = func() (int, error) { <-t.Context().Done(); return 0, nil }
	if _, err := e.finish(t.Context(), 10*time.Millisecond); !errors.Is(err, errHangs) {
		t.Errorf("what hangs forever: %v", err)
	}
}

// TestFallbackOthersHang lets this master finish while another master that it asked hangs.
func TestFallbackOthersHang(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	asked := make(chan struct{}, len(c.masters))
	e := fallback[int]{
		master: c.leader().master, localTimeout: time.Millisecond,
		local: func() (int, error) { <-asked; return 7, nil },
		remote: func(ctx context.Context, _ api.ClusterClient) (int, error) {
			asked <- struct{}{}
			<-ctx.Done()
			return 0, context.Cause(ctx)
		},
	}
	if value, err := e.do(ctx); value != 7 || err != nil {
		t.Errorf("%d, %v", value, err)
	}
}

// TestInputsOnAnotherMaster lets another master list the inputs that this one does not find.
func TestInputsOnAnotherMaster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	l := c.leader().master.leading.Load()
	e := fallback[int]{
		master: l.Master,
		local:  func() (int, error) { return 0, errTest },
		remote: func(ctx context.Context, other api.ClusterClient) (int, error) {
			reply, err := other.ListInputs(ctx, &api.ListInputsRequest{Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
			return len(reply.GetSources()), err
		},
	}
	if _, err := e.do(t.Context()); err != nil {
		t.Error(err)
	}
	if _, err := c.client().ListInputs(t.Context(), &api.ListInputsRequest{}); err == nil {
		t.Error("inputs of no graph were listed")
	}
}
