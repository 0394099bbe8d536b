package plan

import (
	"math/bits"
	"slices"
)

// MaxJoinInputs is the most inputs of a MultiJoin.
const MaxJoinInputs = 64

// OrdersJoins reports whether a graph has a MultiJoin whose order the planner may choose.
func OrdersJoins(g *Graph) bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.MultiJoin != nil })
}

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

// MultiJoin describes an inner join of several inputs. The graph has it as a Chain of ordinary joins in the order of DeclaredTree. That is a
// valid plan. The planner may choose another order, which changes only what feeds each exchange of the chain.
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
		inputs := n.MultiJoin.Len()
		isChain := DeclaredTree(inputs).fits(n.MultiJoin) && NewChain(i, inputs).fits(g)
		p.check(isChain, "%s: its joins are not a chain that its keys connect", n)
	}
}
