package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/base/plan"
)

func TestCheckPlan(t *testing.T) {
	for want, spoil := range map[string]func(g *plan.Graph, s *plan.Spec){
		"<nil>":                       func(*plan.Graph, *plan.Spec) {},
		"has the number 7":            func(_ *plan.Graph, s *plan.Spec) { s.ID = 7 },
		"is not among the graph's 5":  func(_ *plan.Graph, s *plan.Spec) { s.Outputs[0] = 5 },
		"does not come before it":     func(_ *plan.Graph, s *plan.Spec) { s.Parents[0] = 1 },
		"1 numbers of partitions":     func(_ *plan.Graph, s *plan.Spec) { s.OutputPartitions = []int{0} },
		"0 kinds of them":             func(_ *plan.Graph, s *plan.Spec) { s.Writes = nil },
		"does not fit its root":       func(_ *plan.Graph, s *plan.Spec) { s.Rule.Kind = plan.EachSplit },
		"operator 2, which has none":  func(_ *plan.Graph, s *plan.Spec) { s.Loop = 2 },
		"no stage before it writes":   func(_ *plan.Graph, s *plan.Spec) { s.Sides = []int{1} },
		"checkpoint that is not comp": func(_ *plan.Graph, s *plan.Spec) { s.Reuse.Stored = true },
		"or has other partitions": func(g *plan.Graph, s *plan.Spec) {
			s.Reuse.Stored, g.Earlier = true, &plan.Earlier{Stored: []plan.Stored{{Node: 2, Seal: &plan.Seal{Pieces: []plan.Part{{Partition: 3}}}}}}
		},
	} {
		g, p := twoSinks(t), &plan.Plan{Stages: []plan.Spec{
			{Nodes: []int{0, 1, 2}, Outputs: []int{2}, OutputPartitions: []int{3}, Writes: []plan.OutputKind{plan.Blocks}, Rule: plan.TaskRule{Kind: plan.EachSplit}},
			{
				ID: 1, Root: 2, Nodes: []int{2, 3, 4}, Outputs: []int{3, 4}, OutputPartitions: []int{0, 0}, Parents: []int{0}, Partitions: 3,
				Inputs: []int{2}, Writes: []plan.OutputKind{plan.Parts, plan.Parts}, Rule: plan.TaskRule{Kind: plan.GroupedPartitions},
			},
		}}
		spoil(g, &p.Stages[1])
		if err := p.Check(g); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
