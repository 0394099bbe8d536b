package exec

import (
	"slices"

	"fletch/internal/plan"
)

// Reordered returns the program as some stages run it: see plan.Reordered. It does not change p, which other plans may use.
func (p Program) Reordered(stages []plan.Stage) Program {
	declared := &plan.Graph{Nodes: make([]plan.Node, len(p))}
	for i, op := range p {
		declared.Nodes[i] = op.Node
	}
	reordered, out := plan.Reordered(declared, stages), slices.Clone(p)
	for last := range p {
		order := plan.JoinOrder(declared, stages, last)
		if order == nil {
			continue
		}
		chain := plan.NewChain(last, len(order))
		for id := chain.Exchanges[0]; id <= last; id++ {
			op := *p[id]
			op.Node, out[id] = reordered.Nodes[id], &op
		}
		p[last].Reorder(out, chain, order)
	}
	return out
}
