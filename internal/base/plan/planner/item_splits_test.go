package planner

import (
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/plan"
	_ "fletch/test/seed" // seeds rapid
)

func TestItemSplitsCoverTheItems(t *testing.T) {
	size := rapid.OneOf(rapid.Int64Range(0, 100), rapid.Int64Range(0, 1<<32), rapid.Int64Min(0))
	rapid.Check(t, func(t *rapid.T) {
		in := plan.Input{Items: size.Draw(t, "items"), ItemBytes: size.Draw(t, "bytes")}
		spec := plan.Spec{Rule: rules.taskRule(&plan.Graph{Nodes: []plan.Node{{Source: &in}}}, &plan.Stage{})}
		division := plan.Division{Shares: equalShares(spec.Rule.Items, spec.Rule.Tasks)}
		tasks, err := division.Tasks(&spec, nil)
		if err != nil || len(tasks) < 1 || len(tasks) > 10_000 || int64(len(tasks)) > max(in.Items, 1) {
			t.Fatalf("%d splits: %v", len(tasks), err)
		}
		next := int64(0)
		for i := range tasks {
			s := tasks[i].Split
			if s.First != next || s.Count < 0 || s.Bytes < 0 || tasks[0].Split.Count-s.Count > 1 {
				t.Fatalf("split %d: %+v, after %d", i, s, next)
			}
			next += s.Count
		}
		if next != in.Items {
			t.Fatalf("the splits have %d items of %d", next, in.Items)
		}
	})
}
