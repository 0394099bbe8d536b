package plan

import "slices"

// A narrow operator with a side input follows a spare exchange: one that keeps the operator's input, and that no node
// reads. The planner connects the operator to it if that saves computing the input twice.

// HasSpare reports whether a node follows a spare exchange to which it is not connected.
func (g *Graph) HasSpare(node int) bool {
	if node <= 0 || node >= len(g.Nodes) {
		return false
	}
	n, spare := &g.Nodes[node], &g.Nodes[node-1]
	return n.Kind == Narrow && len(n.Sides) > 0 && spare.Keeps() && slices.Equal(spare.Inputs, n.Inputs)
}

// WithSpares returns a copy of the graph in which some spare exchanges are connected.
func (g *Graph) WithSpares(spares []int) *Graph {
	out := *g
	out.Nodes = slices.Clone(g.Nodes)
	for _, spare := range spares {
		out.Nodes[spare+1].Inputs = []int{spare}
	}
	return &out
}

// WithoutSpares returns a copy of the graph in which no spare exchange can be connected.
func (g *Graph) WithoutSpares() *Graph {
	out := *g
	out.Nodes = slices.Clone(g.Nodes)
	for id := range g.Nodes {
		if g.HasSpare(id) {
			out.Nodes[id-1].Role = 0
		}
	}
	return &out
}

// sparesOf returns the spare exchanges that some stages write.
func sparesOf(g *Graph, stages []Stage) (spares []int) {
	for i := range stages {
		for _, out := range stages[i].Outputs {
			if g.HasSpare(out + 1) {
				spares = append(spares, out)
			}
		}
	}
	return spares
}
