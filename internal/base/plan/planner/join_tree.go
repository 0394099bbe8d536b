package planner

import (
	"cmp"
	"slices"

	"fletch/internal/base/plan"
)

// dimensionShare is how many times larger the only neighbour of an input has to be for the input to count as its dimension. Such a join
// rarely multiplies records, so the neighbour takes it at once. Otherwise it would be repeated for each record that other joins make of one.
const dimensionShare = 4

// inputJoin is a join through which the records of an input stream, as its left operand.
type inputJoin struct {
	number int // in the tree
	right  *inputRead
	closes bool // a cycle: it compares keys that no single input on its left has
}

// treeBuilder makes the tree of a MultiJoin.
type treeBuilder struct {
	*joinGraph
	joins      plan.JoinTree
	branches   []plan.InputSet // by input: itself, and those that it has been joined with
	dimensions plan.InputSet
	waiting    []*inputRead // that have been read, and are not yet the right operand of a join
}

// tree returns the order of the joins. Each input is joined with its dimensions, and the root then with all that is left.
func (g *joinGraph) tree(reads []*inputRead) plan.JoinTree {
	b := &treeBuilder{joinGraph: g, branches: make([]plan.InputSet, g.Len())}
	for _, r := range reads {
		r.result, b.branches[r.input] = r.input, only(r.input)
		for _, other := range b.waiting {
			// A late input waits for the root's keys, which must reach its source with no join between.
			if !r.late && !other.late && b.isDimension(other.input, r.input) {
				b.dimensions = b.dimensions.With(other.input)
			}
		}
		if isRoot := r == reads[len(reads)-1]; isRoot {
			b.joinWaiting(r, g.All())
		} else {
			b.joinWaiting(r, b.dimensions)
			b.waiting = append(b.waiting, r)
		}
	}
	return b.joins
}

// joinWaiting joins an input with those waiting ones that are in a set, one after the other.
func (b *treeBuilder) joinWaiting(r *inputRead, among plan.InputSet) {
	for {
		joined := b.branches[r.input]
		connected := b.Neighbours(joined) & among
		candidates := slices.DeleteFunc(slices.Clone(b.waiting), func(other *inputRead) bool { return !connected.Has(other.input) })
		if len(candidates) == 0 {
			return
		}
		next := slices.MinFunc(candidates, func(x, y *inputRead) int { return b.compare(x, y, joined) })
		b.waiting = slices.DeleteFunc(b.waiting, func(other *inputRead) bool { return other == next })
		b.join(r, next)
	}
}

func (b *treeBuilder) isDimension(input, of int) bool {
	isSmaller := b.sizes[input].whole <= b.sizes[of].whole/dimensionShare
	return isSmaller && b.Neighbours(b.branches[input]) == only(of) && !b.varying.Has(input)
}

// compare orders two inputs that could be joined next with some others.
//
// Late inputs come last. Dimensions come first, while the records are few and narrow, and of these the one that is most likely to need a shuffle. For the rest,
// any order would do without a cycle. Within one, the next input is that with the most keys to compare, which closes the cycle early, and
// then that with the largest partner and size. Two small inputs that share a key, such as a country, have many records for each value.
func (b *treeBuilder) compare(x, y *inputRead, joined plan.InputSet) int {
	xIsDimension, yIsDimension := b.dimensions.Has(x.input), b.dimensions.Has(y.input)
	switch {
	case x.late != y.late:
		return trueFirst(!x.late, !y.late)
	case xIsDimension || yIsDimension:
		return cmp.Or(trueFirst(xIsDimension, yIsDimension), cmp.Compare(y.size.kept, x.size.kept))
	}
	xKeys, xPartner := b.links(x.input, joined)
	yKeys, yPartner := b.links(y.input, joined)
	return cmp.Or(cmp.Compare(yKeys, xKeys), cmp.Compare(yPartner, xPartner), cmp.Compare(y.size.whole, x.size.whole))
}

// links returns how many keys an input shares with some others, and the size of the largest of those that has one.
func (b *treeBuilder) links(input int, others plan.InputSet) (keys int, partnerBytes int64) {
	for _, key := range b.Keys {
		if !key.Has(input) || key&others == 0 {
			continue
		}
		keys++
		for _, partner := range (key & others).Members() {
			partnerBytes = max(partnerBytes, b.sizes[partner].whole)
		}
	}
	return keys, partnerBytes
}

// join adds the join of an input's result so far with that of another.
func (b *treeBuilder) join(left, right *inputRead) {
	joined := b.branches[left.input].Members()
	hasAllKeys := func(partner int) bool {
		return all(joined, func(other int) bool { return b.hasSharedKeys(partner, other, right.input) })
	}
	left.joins = append(left.joins, inputJoin{number: len(b.joins), right: right, closes: !slices.ContainsFunc(joined, hasAllKeys)})
	b.joins = append(b.joins, [2]int{left.result, right.result})
	left.result = b.Len() + len(b.joins) - 1
	b.branches[left.input] |= b.branches[right.input]
}
