package steps

import (
	"context"
	"errors"
	"testing"
	"time"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
	"fletch/internal/driver/commit/checkpoint"
)

// resumed lists and begins a run with --resume that copies between two connectors.
func resumed(t *testing.T, dir, id string) (plan.Listing, error) {
	t.Helper()
	g := &plan.Graph{Job: "copy", Checkpoints: &plan.Checkpoints{Dir: dir, Resume: true}, Nodes: []plan.Node{
		{Kind: plan.Source, Source: &plan.Input{}, Connector: &plan.Connector{Name: "in"}},
		{ID: 1, Kind: plan.Sink, Inputs: []int{0}, Sink: &plan.Location{Path: "table"}, Connector: &plan.Connector{Name: "table"}},
	}}
	g.Run = &plan.RunSpec{Lease: plan.DefaultLease}
	steps := &exec.Connector{
		Plan:    func(context.Context) ([]plan.Split, error) { return []plan.Split{{Opaque: []string{id}}}, nil },
		Release: func(context.Context, []plan.Split) error { return nil },
	}
	job := &Job{ID: id, Graph: g, Program: exec.Program{{Node: g.Nodes[0], Steps: steps}, {Node: g.Nodes[1], Steps: steps}}}
	t.Cleanup(func() {
		if err := job.Close(time.Hour); err != nil {
			t.Error(err)
		}
	})
	listing, _, err := job.List(t.Context(), 0)
	if err != nil {
		return listing, err
	}
	return listing, job.Listed(listing.Graph(g)).Begin(t.Context())
}

// TestResumePlansWhatItReads checks that the sizes which the first run has recorded don't stand in for the plan of a source that is read again.
func TestResumePlansWhatItReads(t *testing.T) {
	dir := t.TempDir()
	for _, id := range []string{"first", "second"} {
		listing, err := resumed(t, dir, id)
		if err != nil || listing.Splits[0][0].Recorded() {
			t.Fatalf("the %s run reads %v: %v", id, listing.Splits, err)
		}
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
	g.Run = &plan.RunSpec{Lease: plan.DefaultLease}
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
