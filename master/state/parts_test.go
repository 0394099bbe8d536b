package state

import (
	"slices"
	"testing"

	"fletch/internal/base/plan"
)

// TestEmptyPartWithReceiptIsCommitted checks that only empty parts that have staged nothing are left out.
func TestEmptyPartWithReceiptIsCommitted(t *testing.T) {
	g, splits := parseGraph(t, "read 3\nwrite 0")
	d := drive(t, g, splits)
	parts := []plan.Part{{Sink: 1, Rows: 1, Receipt: "full"}, {Sink: 1, Partition: 1, Receipt: "empty"}, {Sink: 1, Partition: 2}}
	for task := range parts {
		d.apply(Commit{Attempt: d.attempt(0, task), Result: plan.Result{Parts: parts[task : task+1]}})
	}
	if got := d.job().Parts()[1]; !slices.Equal(got, parts[:2]) {
		t.Errorf("the parts are %v", got)
	}
}
