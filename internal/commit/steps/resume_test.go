package steps

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/commit/checkpoint"
	"fletch/internal/coord/outcome"
	"fletch/internal/plan"
	"fletch/internal/plan/plantest"
	"fletch/storage"
)

// resumed lists and begins a run with --resume that copies between two connectors. Its commit returns commitErr.
func resumed(t *testing.T, dir, id string, commitErr error) (*Job, plan.Listing, error) {
	t.Helper()
	g := &plan.Graph{Job: "copy", Checkpoints: &plan.Checkpoints{Dir: dir, Resume: true}, Nodes: []plan.Node{
		{Kind: plan.Source, Source: &plan.Input{}, Connector: &plan.Connector{Name: "in"}},
		{ID: 1, Kind: plan.Sink, Inputs: []int{0}, Sink: &plan.Location{Path: "table"}, Connector: &plan.Connector{Name: "table"}},
	}}
	steps := &exec.Connector{
		Plan:    func(context.Context) ([]plan.Split, error) { return []plan.Split{{Opaque: []string{id}}}, nil },
		Release: func(context.Context, []plan.Split) error { return nil },
		Commit:  func(context.Context, string, []string) error { return commitErr },
	}
	job := &Job{ID: id, Graph: g, Program: exec.Program{{Node: g.Nodes[0], Steps: steps}, {Node: g.Nodes[1], Steps: steps}}}
	t.Cleanup(func() {
		if err := job.Close(time.Hour); err != nil {
			t.Error(err)
		}
	})
	listing, _, err := job.List(t.Context(), 0)
	if err != nil {
		return nil, listing, err
	}
	listed := job.Listed(listing.Graph(g))
	return listed, listing, listed.Begin(t.Context())
}

// TestResumeAfterAFailedCommit checks that a resumed job commits only if the failure proves that nothing was committed.
func TestResumeAfterAFailedCommit(t *testing.T) {
	refusal := fault.WithClass(fault.Permanent, errors.New("duplicate key"))
	for name, test := range map[string]struct {
		err     error
		earlier outcome.Tries
		inDoubt bool
	}{
		"a refusal":                  {err: refusal},
		"a refusal after a lost try": {err: refusal, earlier: outcome.Tries{MayHaveCommitted: true}, inDoubt: true},
		"a broken connection":        {err: errors.New("connection reset"), inDoubt: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			first, _, err := resumed(t, dir, "first", test.err)
			if err != nil {
				t.Fatal(err)
			}
			got := first.Commit(t.Context(), nil, nil, test.earlier)
			err = got.Err
			if !errors.Is(err, test.err) || errors.Is(err, storage.ErrMaybePublished) != test.inDoubt {
				t.Errorf("the commit returns %v", err)
			}
			if err := first.Cleanup(t.Context(), false, test.earlier.After(got)); err != nil {
				t.Fatal(err)
			}
			if _, _, err = resumed(t, dir, "second", nil); (err != nil) != test.inDoubt || err != nil && !strings.Contains(err.Error(), "may have committed") {
				t.Errorf("the resumed job: %v", err)
			}
		})
	}
}

// TestResumePlansWhatItReads checks that the sizes which the first run has recorded don't stand in for the plan of a source that is read again.
func TestResumePlansWhatItReads(t *testing.T) {
	dir := t.TempDir()
	for _, id := range []string{"first", "second"} {
		_, listing, err := resumed(t, dir, id, nil)
		if err != nil || listing.Splits[0][0].Recorded() {
			t.Fatalf("the %s run reads %v: %v", id, listing.Splits, err)
		}
	}
}

// TestCommitNeedsTheConsumedFiles checks that records are not published without the list that keeps the next run from reading them again.
func TestCommitNeedsTheConsumedFiles(t *testing.T) {
	job := &Job{ID: "job-1", Graph: &plan.Graph{Nodes: []plan.Node{
		{Kind: plan.Source, Source: &plan.Input{OnlyNew: true, Found: &plan.Found{Files: 1}}},
		{ID: 1, Kind: plan.Sink, Inputs: []int{0}, Sink: &plan.Location{Path: "out", Mode: plan.Append}},
	}}}
	job.Files = func(string, *plan.Node) Sink { return commits{commit: func() error { return nil }} }
	if err := job.Commit(t.Context(), nil, nil, outcome.Tries{}).Err; err == nil || !strings.Contains(err.Error(), "lacks the list") {
		t.Errorf("the commit returns %v", err)
	}
}

// TestResumeTrustsTheLeadersLayout resumes from a checkpoint that a leader with other rules has planned. The database before it may be gone.
func TestResumeTrustsTheLeadersLayout(t *testing.T) {
	g, err := plantest.Parse("items 0 0 | checkpoint x | write out")
	if err != nil {
		t.Fatal(err)
	}
	g.Nodes[0].Connector, g.Nodes[2].Connector = &plan.Connector{Name: "in"}, &plan.Connector{Name: "out"}
	g.Checkpoints = &plan.Checkpoints{Dir: t.TempDir(), Resume: true}
	plans := 0
	steps := &exec.Connector{
		Plan: func(context.Context) ([]plan.Split, error) {
			plans++
			return []plan.Split{{Opaque: []string{"all"}}}, nil
		},
		Release: func(context.Context, []plan.Split) error { return nil },
	}
	for _, id := range []string{"first", "second"} {
		job := &Job{ID: id, Graph: g, Program: exec.Program{{Node: g.Nodes[0], Steps: steps}, {Node: g.Nodes[1]}, {Node: g.Nodes[2], Steps: steps}}}
		listing, _, err := job.List(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}
		listed := listing.Graph(g)
		dir, err := checkpoint.Open(t.Context(), listed)
		if err = errors.Join(err, job.Listed(listed).Begin(t.Context()), job.Close(time.Hour)); err != nil {
			t.Fatal(err)
		}
		if err := dir.Seal(t.Context(), listed.StoredOf(1).ID, plan.Seal{Layout: "of other rules", Origin: id}); err != nil {
			t.Fatal(err)
		}
	}
	if plans != 1 {
		t.Errorf("the source was planned %d times", plans)
	}
}
