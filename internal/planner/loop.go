package planner

import (
	"slices"

	"fletch/internal/plan"
)

// markLoops sets Stage.Loop.
func markLoops(g *plan.Graph, stages []plan.Stage) {
	heads := plan.LoopHeads(g)
	for i := range stages {
		stages[i].Loop = plan.HeadAmong(heads, stages[i].Reads(g))
	}
}

// repeatsInvariant reports whether a join in a loop would repeat, in each round, stages that write one of its inputs once.
func (vb *variantBuilder) repeatsInvariant(join *plan.Node, before []*linkedStage) bool {
	return vb.heads[join.ID] != 0 && slices.ContainsFunc(before, func(p *linkedStage) bool { return plan.HeadAmong(vb.heads, p.reads) == 0 })
}
