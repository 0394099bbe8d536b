package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// A stored checkpoint is reused only if the stages before it are planned as they were: see Reuse.Layout. So an
// improvement of the planner either leaves those stages alone (scaler.beforeCheckpoint), or is undone for a checkpoint
// that was stored without it. This file finds such checkpoints, by planning the job without the improvement.

// unscaled returns the rules without their Scale.
func (r *Rules) unscaled() *Rules {
	out := *r
	out.Scale = Scale{}
	return &out
}

// storedUnscaled returns the complete checkpoints that were computed without Rules.Scale, as by version 1.8.
func (r *Rules) storedUnscaled(j Job, stages []plan.Stage) []int {
	if r.Scale == (Scale{}) {
		return nil
	}
	return r.unscaled().storedAsPlanned(j, stages)
}

// beforeStoredPasses reports for each node whether it leads to a complete checkpoint that was computed without spare
// exchanges: by version 1.10, or in a job that quarantined records. Other stages before it would outdate it.
func (r *Rules) beforeStoredPasses(j Job, stages []plan.Stage) []bool {
	g := j.Graph
	j.Graph = g.WithoutSpares()
	stored := r.storedAsPlanned(j, stages)
	return leadsTo(g, func(n *plan.Node) bool { return slices.Contains(stored, n.ID) })
}

// storedAsPlanned returns the complete checkpoints that have the layout that the rules give them.
func (r *Rules) storedAsPlanned(j Job, stages []plan.Stage) (checkpoints []int) {
	g := j.Graph
	if g.Earlier == nil || !slices.ContainsFunc(g.Earlier.Stored, func(s plan.Stored) bool { return s.Seal != nil }) {
		return nil
	}
	stages, _, err := r.settle(j, stages)
	if err != nil { // so no run has had that plan
		return nil
	}
	reuse := NewReuse(g, stages, r.ID(), nil)
	for i := range stages {
		if c := stages[i].Root; stages[i].Seals && g.StoredOf(c) != nil && g.StoredOf(c).Seal != nil && g.StoredOf(c).Seal.Layout == reuse.Layout(c) {
			checkpoints = append(checkpoints, c)
		}
	}
	return checkpoints
}
