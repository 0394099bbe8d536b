package view

import (
	"reflect"
	"testing"

	"fletch/internal/base/plan"
	"fletch/report"
)

// Stage 1 was skipped, and stage 2 has written the same exchange instead.
func TestNameInputs(t *testing.T) {
	g := &plan.Graph{Nodes: []plan.Node{
		{ID: 0, Source: &plan.Input{Patterns: []string{"https://ann:secret@host/small?secret"}}},
		{ID: 1, Kind: plan.Exchange},
		{ID: 2, Source: &plan.Input{Patterns: []string{"/data/large"}}},
		{ID: 3, Kind: plan.Exchange},
	}}
	j := report.Job{Stages: []report.Stage{{ID: 0}, {ID: 2}, {ID: 3}}}
	nameInputs(&j, g, []plan.Stage{{Root: 0, Outputs: []int{1}}, {Root: 2, Outputs: []int{3}}, {Root: 2, Outputs: []int{3}, Sides: []int{1}}, {Root: 3}})
	want := []report.Stage{{ID: 0, Input: "https://host/small"}, {ID: 2, Input: "/data/large", Lookups: []int{0}}, {ID: 3, Reads: []int{2}}}
	if !reflect.DeepEqual(j.Stages, want) {
		t.Errorf("%+v, want %+v", j.Stages, want)
	}
}
