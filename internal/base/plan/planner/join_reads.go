package planner

import (
	"cmp"
	"slices"

	"fletch/internal/base/plan"
)

// smallShare is how many times larger the root has to be for an input to count as small. Even without a condition, a small input may be
// what selects the rows, as a list of IDs does. Its filter costs little beside the scan that it may spare.
const smallShare = 16

// inputRead is an input of a MultiJoin at its place in the order of reads.
type inputRead struct {
	input   int
	sources []*inputRead // whose keys filter it, the most promising first
	covered []*inputRead // whose keys have filtered one of the sources, and so reach it through that
	size    estimate     // after these filters
	small   bool         // see smallShare
	// late is set if it is read after the root, so that the result so far filters it. It is large, and unlikely to filter that result.
	late bool

	// joinGraph.tree sets these:
	joins  []inputJoin // through which its records stream
	result int         // the operand that has its records after these joins
}

// hasCondition reports whether the input has a condition of its own, or is filtered by one that has.
func (r *inputRead) hasCondition() bool { return r.size.kept < r.size.whole }

// filters reports whether the input's keys are worth a filter.
func (r *inputRead) filters() bool {
	return !r.late && (r.hasCondition() || r.small || r.sources != nil)
}

// reads chooses the order in which the inputs are read, and so their filters. It takes one leaf of the graph at a time: an input without
// which the others stay connected. In a cycle, any input is one.
func (g *joinGraph) reads() (reads []*inputRead) {
	root := g.root()
	for rest := g.All(); rest != only(root); {
		var leaves []*inputRead
		for _, input := range rest.Without(root).Members() {
			if g.Connects(rest.Without(input)) {
				leaves = append(leaves, g.read(input, root, reads))
			}
		}
		next := slices.MinFunc(leaves, byPromise)
		next.late = g.isLate(next, root)
		reads, rest = append(reads, next), rest.Without(next.input)
	}
	return append(reads, g.read(root, root, reads))
}

// root returns the largest input. Of two that read the same table, it is the one that has fewer conditions on itself and its own
// neighbours. In a loop it is one that varies, so that the others can be looked up.
func (g *joinGraph) root() int {
	kept := func(input int) int64 {
		bytes := g.sizes[input].kept
		for _, other := range g.Neighbours(only(input)).Members() {
			if g.Neighbours(only(other)) == only(input) {
				bytes = plan.Scaled(bytes, g.sizes[other].kept, g.sizes[other].whole)
			}
		}
		return bytes
	}
	return slices.MaxFunc(cmp.Or(g.varying, g.All()).Members(), func(a, b int) int {
		return cmp.Or(cmp.Compare(g.sizes[a].whole, g.sizes[b].whole), cmp.Compare(kept(a), kept(b)))
	})
}

// byPromise puts the inputs with a condition and the small ones first, because the others may still get a filter from them.
func byPromise(a, b *inputRead) int {
	return cmp.Or(trueFirst(a.hasCondition() || a.small, b.hasCondition() || b.small), cmp.Compare(a.size.kept, b.size.kept))
}

// read returns an input as it would be read after some others. In a loop it gets no filters: a process keeps the tables of the constant
// inputs, which the keys of one round would spoil.
func (g *joinGraph) read(input, root int, earlier []*inputRead) *inputRead {
	r := &inputRead{input: input, size: g.sizes[input], small: g.sizes[input].whole <= g.sizes[root].whole/smallShare}
	neighbours := g.Neighbours(only(input))
	for _, source := range slices.Backward(earlier) {
		if g.varying != 0 || !source.filters() || !neighbours.Has(source.input) {
			continue
		}
		if slices.ContainsFunc(r.sources, func(later *inputRead) bool { return g.hasSharedKeys(later.input, source.input, input) }) {
			r.covered = append(r.covered, source)
		} else {
			r.sources, r.size.kept = append(r.sources, source), plan.Scaled(r.size.kept, source.size.kept, source.size.whole)
		}
	}
	slices.SortStableFunc(r.sources, func(a, b *inputRead) int { return cmp.Compare(a.size.fraction(), b.size.fraction()) })
	return r
}

// isLate reports whether a large input without a condition should wait for the result so far, which is then stored in its place. That pays
// if other inputs have conditions. An input that may select rows all the same must also be larger than that result.
func (g *joinGraph) isLate(r *inputRead, root int) bool {
	if g.varying != 0 || r.hasCondition() || r.size.whole <= g.lateBytes {
		return false
	}
	result := g.sizes[root].whole
	for _, size := range g.sizes {
		result = plan.Scaled(result, size.kept, size.whole)
	}
	return result < g.sizes[root].whole && (!r.filters() || result < r.size.whole)
}
