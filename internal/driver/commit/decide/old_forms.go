package decide

import (
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// sharesPosition reports whether the job has moved the position of a connector that another job has moved since. In
// version 1.9, all jobs of an output shared it.
func (d *decider) sharesPosition(v *ledger.View, s Source) bool {
	return !s.ReadsTable() && slices.Contains(v.Roots, plan.Root{Job: d.graph.Job, Path: plan.ConnectorRoot + s.Name})
}
