package planner

import (
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// firstRun returns the stages of a job that reads one source in a number of splits. Its graph has the seals that such a run leaves.
func firstRun(t *testing.T, job string, splits int) (*plan.Graph, []plan.Stage) {
	t.Helper()
	g, err := plantest.Parse(job)
	if err != nil {
		t.Fatal(err)
	}
	stages, err := rules.Stages(g)
	if err == nil {
		stages, err = rules.Settle(g, stages, plan.Facts{Splits: map[int][]plan.Split{0: make([]plan.Split, splits)}})
	}
	if err != nil {
		t.Fatal(err)
	}
	g.Earlier = &plan.Earlier{}
	r := NewReuse(g, stages, "", nil)
	for _, n := range g.Nodes {
		if n.Checkpoint != nil {
			g.Earlier.Stored = append(g.Earlier.Stored, plan.Stored{Node: n.ID, Seal: &plan.Seal{Layout: r.Layout(n.ID), Origin: "first", Pieces: []plan.Part{{}}}})
		}
	}
	return g, stages
}

// used returns the names of the checkpoints that a job reads instead of computing them.
func used(g *plan.Graph, stages []plan.Stage) string {
	var names []string
	for node := range NewReuse(g, stages, "", nil).Used {
		names = append(names, g.Nodes[node].Checkpoint.Name)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestCheckpointMustFit(t *testing.T) {
	const job = "read a | checkpoint x | write out"
	g, stages := firstRun(t, job, 3)
	if used(g, stages) != "x" {
		t.Fatal("the checkpoint of the same stages is not used")
	}
	g.Earlier.Stored[0].Seal.Pieces[0].Partition = 3
	if used(g, stages) != "" {
		t.Error("a checkpoint is used that has a piece which no task would read")
	}
	other, _ := firstRun(t, job, 2)
	if g.Earlier = other.Earlier; used(g, stages) != "" {
		t.Error("a checkpoint is used whose records are divided in another way")
	}
}

// TestLayoutIsStable pins the layout that stored checkpoints have. With another one, no stored checkpoint would be used.
func TestLayoutIsStable(t *testing.T) {
	g, _ := firstRun(t, "read a | shuffle 4 | checkpoint x | write out", 3)
	if got, want := g.Earlier.Stored[0].Seal.Layout, "ff8b94ad46118dc7"; got != want {
		t.Errorf("the layout is %s, want %s", got, want)
	}
}

// TestCheckpointsMustAgree resumes jobs in which a checkpoint shares a stage, or its input, with another part of the job.
func TestCheckpointsMustAgree(t *testing.T) {
	const (
		branches       = "\nin | checkpoint x | write out1\nin | checkpoint y | write out2"
		twoCheckpoints = "in = read a" + branches
		orderDependent = "in = read a | shuffle rounds 2" + branches
		twoPasses      = "in = read a\ntotal = in | checkpoint x | shuffle one\nin | Map with total | write out"
	)
	type change func(*plan.Earlier)
	unversioned := func(e *plan.Earlier) { e.Unversioned = []int{0} }
	yIsIncomplete := func(e *plan.Earlier) { e.Stored[1].Seal = nil }
	yIsOfAnotherRun := func(e *plan.Earlier) { e.Stored[1].Seal.Origin = "second" }
	xHasQuarantine := func(e *plan.Earlier) { e.Stored[0].Seal.Quarantine = []plan.Part{{Rows: 1}} }
	yHasQuarantine := func(e *plan.Earlier) { e.Stored[1].Seal.Quarantine = []plan.Part{{Rows: 1}} }
	for _, test := range []struct {
		name, job string
		changes   []change
		want      string
	}{
		{"one snapshot", twoCheckpoints, []change{unversioned}, "x y"},
		{"two snapshots", twoCheckpoints, []change{unversioned, yIsOfAnotherRun}, ""},
		{"two runs over the same files", twoCheckpoints, []change{yIsOfAnotherRun}, "x y"},
		{"a new snapshot", twoCheckpoints, []change{unversioned, yIsIncomplete}, ""},
		{"the same files again", twoCheckpoints, []change{yIsIncomplete}, "x"},
		{"one order", orderDependent, nil, "x y"},
		{"two orders", orderDependent, []change{yIsOfAnotherRun}, ""},
		{"a new order", orderDependent, []change{yIsIncomplete}, ""},
		{"one quarantine", twoCheckpoints, []change{xHasQuarantine}, "x y"},
		{"two copies of a quarantine", twoCheckpoints, []change{xHasQuarantine, yHasQuarantine}, ""},
		{"a stage that would quarantine again", twoCheckpoints, []change{xHasQuarantine, yIsIncomplete}, ""},
		{"a second pass", twoPasses, nil, "x"},
		{"a second pass over quarantined records", twoPasses, []change{xHasQuarantine}, ""},
	} {
		g, stages := firstRun(t, test.job, 2)
		for _, change := range test.changes {
			change(g.Earlier)
		}
		if got := used(g, stages); got != test.want {
			t.Errorf("%s: the job uses %q, want %q", test.name, got, test.want)
		}
	}
}

// TestQuarantineIsRestoredOnce checks the stage that copies a checkpoint's quarantine into the first output.
func TestQuarantineIsRestoredOnce(t *testing.T) {
	const first, second = 2, 3 // the sinks
	g, stages := firstRun(t, "x = read a | checkpoint x\nx | write out1\nx | write out2", 1)
	g.Earlier.Stored[0].Seal.Quarantine = []plan.Part{{Rows: 1}}
	restores := slices.IndexFunc(stages, func(s plan.Stage) bool { return s.Seals })
	for published, want := range map[int]bool{first: true, second: false} {
		g.Earlier.Published = []int{published}
		if skipped := NewReuse(g, stages, "", nil).Skipped[restores]; skipped != want {
			t.Errorf("with operator %d published, the stage is skipped: %t", published, skipped)
		}
	}
}

// TestPiecesOfAnswers has a program in the stage that writes a checkpoint.
func TestPiecesOfAnswers(t *testing.T) {
	for job, want := range map[string]bool{
		"read a | Pipe | checkpoint x | write out":                                                 true,
		"in = read a | Pipe\nin | write other\nin | checkpoint x | write out":                      false,
		"in = read a\nall = in | shuffle one\nin | Map with all | Pipe | checkpoint x | write out": false,
	} {
		g, stages := firstRun(t, job, 2)
		g.Nodes[slices.IndexFunc(g.Nodes, func(n plan.Node) bool { return n.Op == "Pipe" })].Order = plan.Varies
		markOrder(g, stages)
		for i := range stages {
			stages[i].Grain = "whole"
		}
		if why := NewReuse(g, stages, "", nil).Volatile(g.Earlier.Stored[0].Node); (why == "") != want {
			t.Errorf("%q: volatile because %q", job, why)
		}
	}
}
