package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// Estimates follow Selinger et al., "Access Path Selection in a Relational Database Management System" (1979): without statistics, each
// selective operator keeps a fixed fraction of the records. They only choose which input of a join is written first. Measured sizes decide the
// rest. They are integers, so that every machine computes the same.

// estimate is the assumed size of a node's records, in bytes of their sources.
type estimate struct {
	whole int64 // if no operator dropped any record
	kept  int64 // at most whole
}

// fraction returns how many of 2^20 records are kept.
func (e estimate) fraction() int64 { return plan.Scaled(1<<20, e.kept, e.whole) }

// estimates returns the estimate of each node.
func (r *Rules) estimates(g *plan.Graph, facts *plan.Facts) []estimate {
	sizes := make([]estimate, len(g.Nodes))
	for i := range g.Nodes {
		sizes[i] = r.estimate(&g.Nodes[i], sizes, facts)
	}
	return sizes
}

// estimate returns that of a node, given those of the nodes before it.
func (r *Rules) estimate(n *plan.Node, sizes []estimate, facts *plan.Facts) (e estimate) {
	switch {
	case n.Kind == plan.Source:
		_, bytes, _ := measure(facts, n) //nolint:errcheck // upstreamBytes reports it, unless no stage reads the source
		e.whole, e.kept = bytes, bytes
	case len(n.Filtered) == 1: // an anti or outer join
		e = sizes[n.Inputs[1-n.Filtered[0]]]
	case len(n.Filtered) == 2:
		// Each record of the larger input is assumed to match one of the other, unless that was dropped. A semi join, whose left
		// input can't be looked up, emits only records of that input.
		a, b := sizes[n.Inputs[0]], sizes[n.Inputs[1]]
		if b.whole > a.whole && slices.Contains(n.Lookup, 0) {
			a, b = b, a
		}
		e = estimate{a.whole, plan.Scaled(a.kept, b.kept, max(b.whole, 1))}
	default:
		for _, in := range n.Inputs {
			e = estimate{plan.AddCapped(e.whole, sizes[in].whole), plan.AddCapped(e.kept, sizes[in].kept)}
		}
	}
	e.kept = max(e.kept>>(2*int(n.Reduces)), min(e.kept, e.whole/r.MaxReduction))
	if x := n.Exchange; x != nil && x.Partitioning == plan.ByNothing && x.Combine {
		e.kept = min(e.kept, r.TinyBytes)
	}
	return e
}
