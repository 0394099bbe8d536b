package planner

import (
	"cmp"
	"slices"

	"fletch/internal/plan"
)

// A join of several inputs is planned so that its order matters little, after Yang et al., "Predicate Transfer" (CIDR 2024), and Zhao et
// al., "Debunking the Myth of Join Ordering" (SIGMOD 2025). It has two orders, which follow from the keys and the sizes of the sources:
//
//  1. The inputs are read from the leaves of the join graph towards its root, the largest input. The keys of each input filter those that
//     are read after it, so the root is filtered by all conditions before any of it is shuffled.
//  2. They are joined from the root towards the leaves. If the graph has no cycle, each record that passed the filters is part of a result,
//     so no join makes more records than the last one (Yannakakis, VLDB 1981). That makes the papers' backward pass unnecessary.
//
// The root streams through the joins as far as the other inputs turn out to be small: see addLookup.

// joinOrder is the plan of a MultiJoin. Inputs have their numbers in the declared graph.
type joinOrder struct {
	chain plan.Chain
	order []int // of the joins; the first is the root
	// late are the inputs that are read after the root, so that the result so far filters them. They are large, and unlikely to filter it.
	late plan.InputSet
	// sources has, for each input, those whose keys filter it, the most promising first.
	sources [][]int
	// closing are the inputs whose joins close a cycle. Transfers have not compared their keys all at once.
	closing plan.InputSet
}

// exchange returns the one that an input feeds.
func (o *joinOrder) exchange(input int) int { return o.chain.Exchanges[slices.Index(o.order, input)] }

// orderJoins returns the graph with each MultiJoin in the order of its plan, and these plans.
func (r *Rules) orderJoins(g *plan.Graph, facts *plan.Facts) (*plan.Graph, []*joinOrder) {
	if r.Scale == (Scale{}) || g.PlanVersion < joinsVersion || !slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.MultiJoin != nil }) {
		return g, nil
	}
	out, heads, sizes := *g, plan.LoopHeads(g), make([]estimate, len(g.Nodes))
	out.Nodes = slices.Clone(g.Nodes)
	var orders []*joinOrder
	for i := range out.Nodes {
		sizes[i] = r.estimate(&out.Nodes[i], sizes, facts)
		m := out.Nodes[i].MultiJoin
		if m == nil {
			continue
		}
		chain := plan.NewChain(i, m.Len())
		jg := &joinGraph{MultiJoin: m, lateBytes: r.Lookup.Bytes / 2}
		for input, x := range chain.Exchanges {
			if jg.sizes = append(jg.sizes, sizes[x]); heads[x] != 0 {
				jg.varying = jg.varying.With(input)
			}
		}
		o := jg.plan()
		o.chain, orders = chain, append(orders, o)
		chain.Reorder(out.Nodes, o.order)
		for id := chain.Exchanges[0]; id <= i; id++ {
			sizes[id] = r.estimate(&out.Nodes[id], sizes, facts)
		}
	}
	return &out, orders
}

// joinsVersion is the version of plans from which programs run Stage.JoinOrder, Transfers and PausesFilters.
const joinsVersion = 2

// smallShare is how many times larger another input has to be for an input to count as small beside it. Even without a condition, a small
// input may be what selects the rows, as a list of IDs does. Its filter costs little beside the scan that it may spare.
const smallShare = 16

// joinGraph is a MultiJoin with what is known of its inputs.
type joinGraph struct {
	*plan.MultiJoin
	sizes     []estimate
	varying   plan.InputSet // from round to round of a loop
	lateBytes int64         // the least size of a late input; a smaller one can probably be looked up
}

func (g *joinGraph) plan() *joinOrder {
	o, root := &joinOrder{sources: make([][]int, g.Len())}, g.root()
	if g.varying == 0 { // a loop keeps the tables of its constant inputs, which the filters of one round would spoil
		g.planReads(o, root)
	}
	o.order = g.joins(root, o.late)
	for i, input := range o.order[1:] {
		if g.closesCycle(input, o.order[:i+1]) {
			o.closing = o.closing.With(input)
		}
	}
	return o
}

// closesCycle reports whether an input shares keys with some others that none of these has alone.
func (g *joinGraph) closesCycle(input int, others []int) bool {
	return !slices.ContainsFunc(others, func(partner int) bool {
		return all(others, func(other int) bool { return g.hasSharedKeys(partner, other, input) })
	})
}

// root returns the largest input. In a loop it is one that varies, so that the others can be looked up.
func (g *joinGraph) root() int {
	return slices.MaxFunc(cmp.Or(g.varying, g.All()).Members(), func(a, b int) int {
		return cmp.Or(cmp.Compare(g.sizes[a].whole, g.sizes[b].whole), cmp.Compare(g.sizes[a].kept, g.sizes[b].kept))
	})
}

// planReads chooses the order in which the inputs are read, and so their filters. It takes one leaf of the graph at a time: an input
// without which the others stay connected. In a cycle, any input is one.
func (g *joinGraph) planReads(o *joinOrder, root int) {
	var read []*inputRead
	for rest := g.All(); ; {
		var leaves []*inputRead
		for _, input := range rest.Without(root).Members() {
			if g.Connects(rest.Without(input)) {
				leaves = append(leaves, g.read(input, read, rest))
			}
		}
		if leaves == nil {
			o.sources[root] = inputsOf(g.read(root, read, rest).sources)
			return
		}
		next := slices.MinFunc(leaves, byPromise)
		rest, o.sources[next.input] = rest.Without(next.input), inputsOf(next.sources)
		if next.selects {
			read = append(read, next)
		} else if g.isLate(next.input) {
			o.late = o.late.With(next.input)
		}
	}
}

// isLate reports whether an input that selects nothing is worth storing the result so far. That needs a condition on another input.
func (g *joinGraph) isLate(input int) bool {
	hasCondition := func(size estimate) bool { return size.kept < size.whole }
	return g.sizes[input].whole > g.lateBytes && slices.ContainsFunc(g.sizes, hasCondition)
}

// inputRead is an input at a place in the order of reads.
type inputRead struct {
	input   int
	sources []*inputRead // that filter it
	size    estimate     // after these filters
	selects bool         // its keys are worth a filter
}

func inputsOf(reads []*inputRead) (inputs []int) {
	for _, r := range reads {
		inputs = append(inputs, r.input)
	}
	return inputs
}

// byPromise puts the inputs that may select rows first, and otherwise the smaller ones. The others may still get a filter.
func byPromise(a, b *inputRead) int {
	return cmp.Or(trueFirst(a.selects, b.selects), cmp.Compare(a.size.kept, b.size.kept))
}

// read returns an input as it would be read after some others that select. rest has it, and all that are read later.
func (g *joinGraph) read(input int, earlier []*inputRead, rest plan.InputSet) *inputRead {
	r := &inputRead{input: input, size: g.sizes[input]}
	for _, source := range slices.Backward(earlier) {
		// A later source that has all the keys was filtered by this one.
		covers := func(later *inputRead) bool { return g.hasSharedKeys(later.input, source.input, input) }
		if g.Neighbours(plan.InputSet(0).With(input)).Has(source.input) && !slices.ContainsFunc(r.sources, covers) {
			r.sources = append(r.sources, source)
			r.size.kept = plan.Scaled(r.size.kept, source.size.kept, source.size.whole)
		}
	}
	slices.SortStableFunc(r.sources, func(a, b *inputRead) int { return cmp.Compare(a.size.fraction(), b.size.fraction()) })
	isMuchLarger := func(other int) bool { return g.sizes[other].whole/smallShare >= r.size.whole }
	r.selects = r.sources != nil || r.size.kept < r.size.whole || slices.ContainsFunc(rest.Members(), isMuchLarger)
	return r
}

// hasSharedKeys reports whether an input has all the keys that two others share.
func (g *joinGraph) hasSharedKeys(input, a, b int) bool {
	return all(g.Keys, func(key plan.InputSet) bool { return key.Has(input) || !key.Has(a) || !key.Has(b) })
}

// joins returns the order of the joins. Without a cycle any order would do. Within one, the next input is that with the most keys to
// compare, which closes the cycle early, and then that with the largest partner and size. Two small inputs that share a key, such as a
// country, often have many records for each of its values.
func (g *joinGraph) joins(root int, late plan.InputSet) []int {
	order, joined := []int{root}, plan.InputSet(0).With(root)
	for joined != g.All() {
		next := slices.MinFunc(g.Neighbours(joined).Members(), func(a, b int) int {
			keysA, partnerA := g.links(a, joined)
			keysB, partnerB := g.links(b, joined)
			return cmp.Or(trueFirst(!late.Has(a), !late.Has(b)), cmp.Compare(keysB, keysA), cmp.Compare(partnerB, partnerA),
				cmp.Compare(g.sizes[b].whole, g.sizes[a].whole))
		})
		order, joined = append(order, next), joined.With(next)
	}
	return order
}

// links returns how many keys an input shares with some others, and the size of the largest of those that has one.
func (g *joinGraph) links(input int, others plan.InputSet) (keys int, partnerBytes int64) {
	for _, key := range g.Keys {
		if !key.Has(input) || key&others == 0 {
			continue
		}
		keys++
		for _, partner := range (key & others).Members() {
			partnerBytes = max(partnerBytes, g.sizes[partner].whole)
		}
	}
	return keys, partnerBytes
}
