package exec

import (
	"slices"

	"fletch/internal/base/plan"
)

// Reordered returns the program as some stages run it: see plan.Reordered. It does not change p, which other plans may use.
func (p Program) Reordered(stages []plan.Stage) Program {
	declared := &plan.Graph{Nodes: make([]plan.Node, len(p))}
	for i, op := range p {
		declared.Nodes[i] = op.Node
	}
	reordered, out := plan.Reordered(declared, stages), slices.Clone(p)
	for last := range p {
		if declared.HasSpare(last) {
			op := *p[last]
			op.Node, out[last] = reordered.Nodes[last], &op
		}
		tree := plan.JoinTreeOf(declared, stages, last)
		if tree == nil {
			continue
		}
		chain := plan.NewChain(last, tree.Inputs())
		for id := chain.First; id <= last; id++ {
			op := *p[id]
			op.Node, out[id] = reordered.Nodes[id], &op
		}
		p[last].Reorder(out, chain, tree)
	}
	return out
}
