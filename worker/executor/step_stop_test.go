package executor

import (
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/commit/decide"
)

func TestStopIsConclusive(t *testing.T) {
	source := decide.Source{Node: &plan.Node{Kind: plan.Source, Source: &plan.Input{}}, Name: "read twice"}
	_, err := decide.Decide(decide.Facts{Graph: &plan.Graph{Run: &plan.RunSpec{}}, Sources: []decide.Source{source, source}})
	var result api.StepResult
	if classify(api.Step_LIST, err, &result); err == nil || !result.GetConclusive() || result.GetTemporary() {
		t.Errorf("%v gives %v", err, &result)
	}
}
