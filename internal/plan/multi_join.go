package plan

import (
	"math/bits"
	"slices"
)

// MaxJoinInputs is the most inputs of a MultiJoin.
const MaxJoinInputs = 64

// InputSet is a set of the inputs of a MultiJoin, with one bit for each.
type InputSet uint64

// Has reports whether an input is in the set.
func (s InputSet) Has(input int) bool { return s>>input&1 == 1 }

// With returns the set with another input.
func (s InputSet) With(input int) InputSet { return s | 1<<input }

// Without returns the set without an input.
func (s InputSet) Without(input int) InputSet { return s &^ (1 << input) }

// Members returns the inputs in increasing order.
func (s InputSet) Members() (inputs []int) {
	for ; s != 0; s &= s - 1 {
		inputs = append(inputs, bits.TrailingZeros64(uint64(s)))
	}
	return inputs
}

// MultiJoin describes an inner join of several inputs. The graph has it as a chain of joins: the first joins inputs 0 and 1, and each
// further one joins the result so far with the next input. That chain is a valid plan, which older masters run.
//
// The planner may choose another order: see Stage.JoinOrder. That changes only which input feeds which exchange of the chain.
type MultiJoin struct {
	// Keys has, for each value that conditions require to be equal, the inputs that have it.
	Keys []InputSet
}

// All returns the set of all inputs.
func (m *MultiJoin) All() (all InputSet) {
	for _, key := range m.Keys {
		all |= key
	}
	return all
}

// Len returns the number of inputs.
func (m *MultiJoin) Len() int { return bits.Len64(uint64(m.All())) }

// Neighbours returns the inputs that share a key with one of some inputs, and are not among these.
func (m *MultiJoin) Neighbours(of InputSet) (found InputSet) {
	for _, key := range m.Keys {
		if key&of != 0 {
			found |= key
		}
	}
	return found &^ of
}

// Connects reports whether the keys connect some inputs, without the help of others.
func (m *MultiJoin) Connects(inputs InputSet) bool {
	reached := inputs & -inputs
	for more := reached; more != 0; reached |= more {
		more = m.Neighbours(reached) & inputs
	}
	return reached == inputs
}

// allows reports whether an order has each input once, and each shares a key with an earlier one.
func (m *MultiJoin) allows(order []int) bool {
	var joined InputSet
	for _, input := range order {
		if input < 0 || input >= MaxJoinInputs || joined != 0 && !m.Neighbours(joined).Has(input) {
			return false
		}
		joined = joined.With(input)
	}
	return joined == m.All() && len(order) == m.Len()
}

// Chain is the nodes of a MultiJoin.
type Chain struct {
	Joins []int // in the order in which they run
	// Exchanges are those that inputs feed: the left one of the first join, and then the right one of each join.
	Exchanges []int
}

// NewChain returns the chain of so many inputs, at least two, that ends at a node. Each of its joins follows its two exchanges.
func NewChain(last, inputs int) Chain {
	const stride = 3
	first := last - stride*(inputs-2)
	c := Chain{Exchanges: []int{first - 2}}
	for join := first; join <= last; join += stride {
		c.Joins, c.Exchanges = append(c.Joins, join), append(c.Exchanges, join-1)
	}
	return c
}

// Last returns the join that makes the results.
func (c Chain) Last() int { return c.Joins[len(c.Joins)-1] }

// fits reports whether the nodes of a graph are connected as a chain, so that any input may feed any of its exchanges.
func (c Chain) fits(g *Graph) bool {
	if len(c.Joins) == 0 || c.Exchanges[0] < 0 {
		return false
	}
	for i, id := range c.Joins {
		join, left := &g.Nodes[id], &g.Nodes[id-2]
		isJoin := join.Kind == Join && slices.Equal(join.Inputs, []int{id - 2, id - 1}) && (join.MultiJoin == nil || id == c.Last())
		if !isJoin || i > 0 && !slices.Equal(left.Inputs, c.Joins[i-1:i]) {
			return false
		}
	}
	return !slices.ContainsFunc(c.Exchanges, func(x int) bool {
		in := g.Nodes[x].Inputs
		return len(in) != 1 || in[0] >= c.Exchanges[0] || len(g.Nodes[x].Sides) > 0
	})
}

// Reorder makes the inputs of a chain feed its exchanges in another order. The last join loses its MultiJoin, whose numbers no longer apply.
func (c Chain) Reorder(nodes []Node, order []int) {
	declared := make([]Node, len(c.Exchanges))
	for i, x := range c.Exchanges {
		declared[i] = nodes[x]
	}
	for i, x := range c.Exchanges {
		from := &declared[order[i]]
		nodes[x].Op, nodes[x].Type, nodes[x].Inputs = from.Op, from.Type, from.Inputs
	}
	nodes[c.Last()].MultiJoin = nil
}

// JoinOrder returns the order of the MultiJoin at a node, or nil if the stages have none that fits.
func JoinOrder(g *Graph, stages []Stage, last int) []int {
	m := g.Nodes[last].MultiJoin
	for i := 0; m != nil && i < len(stages); i++ {
		if s := &stages[i]; s.Root == last && m.allows(s.JoinOrder) {
			return s.JoinOrder
		}
	}
	return nil
}

// Reordered returns a graph as some stages run it: with the inputs of each MultiJoin in their order. It returns g itself if that changes
// nothing, as for its own result.
func Reordered(g *Graph, stages []Stage) *Graph {
	out := g
	for last := range g.Nodes {
		order := JoinOrder(g, stages, last)
		if order == nil {
			continue
		}
		if out == g {
			out = new(*g)
			out.Nodes = slices.Clone(g.Nodes)
		}
		NewChain(last, len(order)).Reorder(out.Nodes, order)
	}
	return out
}

// maxJoinKeys limits MultiJoin.Keys.
const maxJoinKeys = 1000

// multiJoins checks that each MultiJoin describes a chain that can run as it is. The graph must be valid otherwise.
func (p *problems) multiJoins(g *Graph) {
	for i := 0; i < len(g.Nodes) && len(p.found) == 0; i++ {
		n := &g.Nodes[i]
		if n.MultiJoin == nil {
			continue
		}
		p.check(len(n.MultiJoin.Keys) <= maxJoinKeys, "%s: it has %d keys, more than %d", n, len(n.MultiJoin.Keys), maxJoinKeys)
		declared := make([]int, n.MultiJoin.Len())
		for input := range declared {
			declared[input] = input
		}
		p.check(NewChain(i, len(declared)).fits(g) && n.MultiJoin.allows(declared), "%s: its joins are not a chain that its keys connect", n)
	}
}
