package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/base/plan"
)

func TestDiffNamesFirstOperator(t *testing.T) {
	tests := []struct {
		name   string
		change func(g *plan.Graph)
		want   string // empty: no difference
	}{
		{"paths and sites", func(g *plan.Graph) {
			g.Nodes[0].Source.Patterns[0], g.Nodes[3].Sink.Path, g.Nodes[1].Site = "/elsewhere/in", "/elsewhere/x", "/b/job.go:9"
		}, ""},
		{"what was found", func(g *plan.Graph) { g.Nodes[0].Source.Found = &plan.Found{Files: 1} }, ""},
		{"how files are cut", func(g *plan.Graph) { g.Nodes[0].Source.Cut = plan.CutBlocks }, ""},
		{"what only the planner reads", func(g *plan.Graph) { g.Nodes[1].Reduces, g.Nodes[1].Filtered = 1, []int{0} }, ""},
		{"job", func(g *plan.Graph) { g.Job = "other" }, "the job is named other, it was submitted as test"},
		{"operator", func(g *plan.Graph) { g.Nodes[1].Op = "Filter" }, "operator 1 is Filter (jobs/job.go:1), it was submitted as Map (jobs/job.go:1): another operator"},
		{"type", func(g *plan.Graph) { g.Nodes[1].Type = "int64" }, "type int64 instead of string"},
		{"inputs", func(g *plan.Graph) { g.Nodes[4].Inputs = []int{1} }, "operator 4 is csvio.Write (jobs/job.go:3), it was submitted as csvio.Write (jobs/job.go:3): inputs [1] instead of [2]"},
		{"number of paths", func(g *plan.Graph) { g.Nodes[0].Source.Patterns = []string{"a", "b"} }, "operator 0 is"},
		{"shuffle", func(g *plan.Graph) { g.Nodes[2].Exchange.Partitions = 9 }, `shuffle {"partitioning":0,"partitions":9,"combine":true} instead of {"partitioning":0,"combine":true}`},
		{"dialect", func(g *plan.Graph) { g.Nodes[3].Sink.Dialect = "tabs" }, "operator 3 is"},
		{"suffix", func(g *plan.Graph) { g.Nodes[3].Sink.Suffix = ".txt" }, "operator 3 is"},
		{"fewer", func(g *plan.Graph) { g.Nodes = g.Nodes[:4] }, "operator 4 is missing, it was submitted as csvio.Write (jobs/job.go:3)"},
		{"more", func(g *plan.Graph) { g.Nodes = append(g.Nodes, plan.Node{ID: 5, Op: "Map"}) }, "operator 5 is Map, it was not submitted"},
		{"two", func(g *plan.Graph) { g.Nodes[3].Op, g.Nodes[1].Op = "x", "Filter" }, "operator 1 is Filter"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			want, have := twoSinks(t), twoSinks(t)
			test.change(have)
			err := plan.Diff(want, have)
			if text := fmt.Sprint(err); err == nil && test.want != "" || err != nil && (test.want == "" || !strings.Contains(text, test.want)) {
				t.Errorf("Diff() = %v, want %q in it", err, test.want)
			}
		})
	}
}
