package view

import (
	"math"
	"testing"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// TestProgress has a finished task of 100 bytes, a compressed file of 800 with two attempts, and other tasks of 100.
func TestProgress(t *testing.T) {
	graph := &plan.Graph{Job: "copy", Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Op: "textio.Read", Source: &plan.Input{Patterns: []string{"in"}}},
		{ID: 1, Kind: plan.Sink, Op: "textio.Write", Inputs: []int{0}, Sink: &plan.Location{Path: "/out"}},
	}}
	running := []Attempt{{Task: 0, Bytes: 100}, {Task: 1, Bytes: 2000, FileBytes: 200}, {Task: 1, Bytes: 10, FileBytes: 1}, {Task: 2, Bytes: 50}}
	for n, want := range map[int]float64{3: 0.35, 2000: 1.75 / 2000} {
		splits, shares := make([]plan.Split, n), make([]plan.Share, n)
		for i := range n {
			size := int64(100)
			if i == 1 {
				size = 800
			}
			splits[i] = plan.Split{Files: []plan.FileRange{{Path: "in", Length: size, Size: size}}, Bytes: size}
			shares[i] = plan.Share{Lo: int64(i), Hi: int64(i + 1)}
		}
		m := state.New()
		for _, c := range []state.Command{
			planlog.New().Submit(state.Submit{ID: "a", Graph: graph, Splits: map[int][]plan.Split{0: splits}}),
			state.Plan{Job: "a", Divisions: []plan.Division{{Shares: shares}}},
			state.Commit{Attempt: state.AttemptID{Job: "a"}, Result: plan.Result{Parts: []plan.Part{{Sink: 1, Name: "p"}}}},
		} {
			if _, err := m.Apply(c); err != nil {
				t.Fatal(err)
			}
		}
		if j := Job(m.Job("a"), running, time.Time{}); math.Abs(j.Stages[0].Progress-want) > 1e-9 || Done(&j) != j.Stages[0].Progress {
			t.Errorf("of %d tasks, %g are done, and %g of the job; want %g", n, j.Stages[0].Progress, Done(&j), want)
		}
	}
}
