package api

import (
	"reflect"
	"testing"

	"fletch/internal/plan"
)

// graphOfVersion2 has the fields that need plan version 2.
func graphOfVersion2() *plan.Graph {
	return &plan.Graph{Job: "job", PlanVersion: 2, Nodes: []plan.Node{
		{ID: 0, Op: "Read", Role: plan.RolePlainScan, Reduces: 1, Lenient: 1, Source: &plan.Input{Patterns: []string{"in"}}},
		{ID: 1, Op: "JoinAll", Kind: plan.Join, MultiJoin: &plan.MultiJoin{Keys: []plan.InputSet{0b11}}},
	}}
}

func stored(t *testing.T, g *plan.Graph) *plan.Graph {
	t.Helper()
	out, err := GraphOf(g).Plan()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// The leader compares a repeated submission with the graph in the log, which lacks what older masters don't know.
func TestSubmissionIsRecognisedDuringAnUpgrade(t *testing.T) {
	fitted := graphOfVersion2()
	fitted.PlanVersion = 1
	if logged, again := plan.Unlisted(stored(t, fitted)), plan.Unlisted(stored(t, graphOfVersion2())); !reflect.DeepEqual(logged, again) {
		t.Errorf("the log has\n%+v, and the submission\n%+v", logged, again)
	}
}

func TestOutlineKeepsMultiJoin(t *testing.T) {
	g := graphOfVersion2()
	if got := stored(t, plan.Outline(g)).Nodes[1].MultiJoin; !reflect.DeepEqual(got, g.Nodes[1].MultiJoin) {
		t.Errorf("a snapshot has %+v", got)
	}
}
