package client

import (
	"testing"

	"fletch/internal/base/plan"
)

func TestRunOfSubmission(t *testing.T) {
	g := &plan.Graph{Nodes: []plan.Node{{Checkpoint: &plan.Checkpoint{}}, {Kind: plan.Sink, Sink: &plan.Location{Path: "/data/out"}}}}
	s := Submission{Graph: g, Plugin: "sum", RunID: "monday", MaxNewFiles: 3, Reread: true}
	have, _, err := s.graph()
	want := plan.RunSpec{ID: "monday", Dir: "/data/.out.checkpoints", Lease: plan.DefaultLease, Code: "sum", MaxFiles: 3}
	want.Reread = true
	if err != nil || *have.Run != want || !have.Checkpoints.Resume || g.Run != nil {
		t.Errorf("%+v: %v", have, err)
	}
}

func TestRedoReplacesOutputsUnlessItFinishes(t *testing.T) {
	for _, finishes := range []bool{false, true} {
		g := &plan.Graph{Run: &plan.RunSpec{Finishes: finishes}}
		g.Nodes = []plan.Node{{Kind: plan.Sink, Sink: &plan.Location{Path: "/data/out"}}}
		have, _, err := (&Submission{Graph: g, RunID: "monday", Redo: true}).graph()
		if err != nil || !have.Run.Redo || have.Nodes[0].Replaces() == finishes {
			t.Errorf("finishes %t: %+v: %v", finishes, have, err)
		}
	}
}

func TestJobThatFinishesResumesCheckpoints(t *testing.T) {
	for _, finishes := range []bool{false, true} {
		g := &plan.Graph{Run: &plan.RunSpec{Finishes: finishes}}
		g.Nodes = []plan.Node{{Checkpoint: &plan.Checkpoint{}}, {Kind: plan.Sink, Sink: &plan.Location{Path: "/out/a"}}}
		have, _, err := (&Submission{Graph: g}).graph()
		if err != nil || have.Checkpoints.Resume != finishes {
			t.Errorf("finishes %t: %+v: %v", finishes, have, err)
		}
	}
}
