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
func (f *forker) repeatsInvariant(join *plan.Node, before []*way) bool {
	return f.heads[join.ID] != 0 && slices.ContainsFunc(before, func(p *way) bool { return plan.HeadAmong(f.heads, p.reads) == 0 })
}
