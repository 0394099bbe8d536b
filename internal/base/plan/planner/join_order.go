package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// A join of several inputs is planned so that its order matters little, after Yang et al., "Predicate Transfer" (CIDR 2024), and Zhao et
// al., "Debunking the Myth of Join Ordering" (SIGMOD 2025). It has two orders, which follow from the keys and the sizes of the sources:
//
//  1. The inputs are read from the leaves of the join graph towards its root, the largest input. The keys of each input filter those that
//     are read after it, so the root is filtered by the others' conditions before any of it is shuffled (join_reads.go).
//  2. They are joined from the root towards the leaves. If the graph has no cycle, each record that has passed the filters is part of a
//     result, so no join makes more records than the last one (Yannakakis, VLDB 1981). That spares the papers' backward pass (join_tree.go).
//
// The root streams through the joins as far as the other inputs turn out to be small (join_variants.go).

// joinOrder is the plan of a MultiJoin.
type joinOrder struct {
	chain plan.Chain
	tree  plan.JoinTree
	reads []*inputRead // the root is last
}

// joinGraph is a MultiJoin with what is known of its inputs, which have their numbers in the declared graph.
type joinGraph struct {
	*plan.MultiJoin
	sizes     []estimate
	varying   plan.InputSet // from round to round of a loop
	lateBytes int64         // the least size of a late input; a smaller one can probably be looked up
}

// orderJoins returns the graph with each MultiJoin in the order of its plan, and these plans.
func (r *Rules) orderJoins(declared *plan.Graph, facts *plan.Facts) (*plan.Graph, []*joinOrder) {
	if r.Scale == (Scale{}) || !plan.OrdersJoins(declared) {
		return declared, nil
	}
	g, heads, sizes := new(*declared), plan.LoopHeads(declared), make([]estimate, len(declared.Nodes))
	g.Nodes = slices.Clone(declared.Nodes)
	estimate := func(id int) {
		n := g.Nodes[id]
		n.Reduces -= min(n.Lenient, n.Reduces)
		sizes[id] = r.estimate(&n, sizes, facts)
	}
	var orders []*joinOrder
	budget := maxOrderingWork
	for id := range g.Nodes {
		estimate(id)
		m := g.Nodes[id].MultiJoin
		if m == nil {
			continue
		}
		if budget -= m.Len() * m.Len() * m.Len() * len(m.Keys); budget < 0 {
			break
		}
		chain := plan.NewChain(id, m.Len())
		jg := r.newJoinGraph(m, chain, sizes, heads)
		reads := jg.reads()
		tree := jg.tree(reads)
		chain.Reorder(g.Nodes, tree)
		for id := chain.First; id <= chain.Last; id++ {
			estimate(id)
		}
		orders = append(orders, &joinOrder{chain, tree, reads})
	}
	return g, orders
}

// maxOrderingWork limits the steps of ordering all joins of a job to about half a second, which is enough for three joins of 64 inputs.
// Further joins keep their declared order.
const maxOrderingWork = 50_000_000

// newJoinGraph returns the graph of a declared chain. sizes and heads are by node.
func (r *Rules) newJoinGraph(m *plan.MultiJoin, chain plan.Chain, sizes []estimate, heads []int) *joinGraph {
	g, declared := &joinGraph{MultiJoin: m, lateBytes: r.Lookup.Bytes / 2}, plan.DeclaredTree(m.Len())
	for input := range m.Len() {
		x := chain.Exchange(declared, input)
		g.sizes = append(g.sizes, sizes[x])
		if heads[x] != 0 {
			g.varying = g.varying.With(input)
		}
	}
	return g
}

// hasSharedKeys reports whether an input has all the keys that two others share.
func (g *joinGraph) hasSharedKeys(input, a, b int) bool {
	return all(g.Keys, func(key plan.InputSet) bool { return key.Has(input) || !key.Has(a) || !key.Has(b) })
}

func only(input int) plan.InputSet { return plan.InputSet(0).With(input) }
