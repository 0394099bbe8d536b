package plan

import (
	"slices"
	"strings"
)

// JoinTree is an order of the joins of a MultiJoin. It has the left and the right operand of each. For n inputs, an operand below n is an
// input, and n+k is the result of join k.
type JoinTree [][2]int

// DeclaredTree returns the order that the graph has: each join adds the next input to the result of the one before.
func DeclaredTree(inputs int) (t JoinTree) {
	for left, input := 0, 1; input < inputs; left, input = inputs+input-1, input+1 {
		t = append(t, [2]int{left, input})
	}
	return t
}

// Inputs returns the number of inputs.
func (t JoinTree) Inputs() int { return len(t) + 1 }

// fits reports whether a tree joins each input once, and only operands that share a key.
func (t JoinTree) fits(m *MultiJoin) bool {
	if t.Inputs() != m.Len() || len(t) == 0 {
		return false
	}
	var unused []InputSet // by operand: its inputs, until a join has taken it
	for input := range t.Inputs() {
		unused = append(unused, InputSet(0).With(input))
	}
	for _, operands := range t {
		left, right := operands[0], operands[1]
		if min(left, right) < 0 || max(left, right) >= len(unused) || m.Neighbours(unused[left])&unused[right] == 0 {
			return false
		}
		unused = append(unused, unused[left]|unused[right])
		unused[left], unused[right] = 0, 0
	}
	return true
}

// JoinTreeOf returns the order of the MultiJoin at a node, or nil if the stages have none that fits.
func JoinTreeOf(g *Graph, stages []Stage, last int) JoinTree {
	m := g.Nodes[last].MultiJoin
	for i := 0; m != nil && i < len(stages); i++ {
		if s := &stages[i]; s.Root == last && s.JoinTree.fits(m) {
			return s.JoinTree
		}
	}
	return nil
}

// Reordered returns a graph as some stages run it: with the spare exchanges that they use, and with the joins of each
// MultiJoin in their order. It returns g itself if that changes nothing, as for its own result.
func Reordered(g *Graph, stages []Stage) *Graph {
	out := g
	if spares := sparesOf(g, stages); spares != nil {
		out = g.WithSpares(spares)
	}
	for last := range g.Nodes {
		tree := JoinTreeOf(g, stages, last)
		if tree == nil {
			continue
		}
		if out == g {
			out = new(*g)
			out.Nodes = slices.Clone(g.Nodes)
		}
		NewChain(last, tree.Inputs()).Reorder(out.Nodes, tree)
	}
	return out
}

// Chain is the nodes of a MultiJoin. They are consecutive, and each join follows its two exchanges.
type Chain struct {
	First, Last int // the first exchange, and the join that makes the results
}

const nodesPerJoin = 3

// NewChain returns the chain of so many inputs that ends at a node.
func NewChain(last, inputs int) Chain { return Chain{last + 1 - nodesPerJoin*(inputs-1), last} }

// Join returns the node of a join, which are numbered from zero.
func (c Chain) Join(k int) int { return c.First + nodesPerJoin*k + 2 }

// Exchange returns the node to which an operand of a tree is written. It must not be the result of the last join.
func (c Chain) Exchange(t JoinTree, operand int) int {
	k := slices.IndexFunc(t, func(operands [2]int) bool { return slices.Contains(operands[:], operand) })
	return c.First + nodesPerJoin*k + slices.Index(t[k][:], operand)
}

// Has reports whether a node belongs to the chain.
func (c Chain) Has(node int) bool { return c.First <= node && node <= c.Last }

// Reorder connects the nodes of a declared chain as a tree. The last join loses its MultiJoin, whose numbers no longer apply.
func (c Chain) Reorder(nodes []Node, t JoinTree) {
	inputs, declared := make([]Node, t.Inputs()), DeclaredTree(t.Inputs())
	for input := range inputs {
		inputs[input] = nodes[c.Exchange(declared, input)]
	}
	for operand := range 2 * len(t) {
		x := &nodes[c.Exchange(t, operand)]
		if k := operand - len(inputs); k >= 0 {
			x.Op, x.Type, x.Inputs = nodes[c.Last].Op+JoinedSuffix, "", []int{c.Join(k)}
		} else {
			x.Op, x.Type, x.Inputs = inputs[operand].Op, inputs[operand].Type, inputs[operand].Inputs
		}
	}
	nodes[c.Last].MultiJoin = nil
}

// JoinedSuffix ends the name of an exchange between two joins of a chain. That of another one ends with a dot and the name of its input.
const JoinedSuffix = ".joined"

// Names returns the names of the inputs that have been joined at a node of the chain, from left to right.
func (c Chain) Names(g *Graph, node int) (names []string) {
	n := &g.Nodes[node]
	if !c.Has(n.Inputs[0]) {
		_, name, _ := strings.Cut(n.Op, ".")
		return []string{name}
	}
	for _, in := range n.Inputs {
		names = append(names, c.Names(g, in)...)
	}
	return names
}

// fits reports whether the nodes of a graph are connected as the DeclaredTree, and so may be connected as any other.
func (c Chain) fits(g *Graph) bool {
	for id := c.First; id >= 0 && id < c.Last; id += nodesPerJoin {
		left, right, join := &g.Nodes[id], &g.Nodes[id+1], &g.Nodes[id+2]
		isInput := func(x *Node) bool { return len(x.Inputs) == 1 && x.Inputs[0] < c.First }
		switch {
		case join.Kind != Join, !slices.Equal(join.Inputs, []int{id, id + 1}), join.MultiJoin != nil && join.ID != c.Last:
			return false
		case id == c.First && !isInput(left), id > c.First && !slices.Equal(left.Inputs, []int{id - 1}), !isInput(right):
			return false
		case len(left.Sides)+len(right.Sides) > 0:
			return false
		}
	}
	return c.First >= 0
}
