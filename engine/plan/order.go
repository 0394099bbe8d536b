package plan

import "slices"

// Order is a node's effect on the order of records. It matters when a task runs again: see Stage.OrderDependent.
type Order uint8

// The values of Order. For an exchange by hash the order describes the side that reads it, for any other exchange the side that writes it.
const (
	// KeepsOrder means that records leave in the order of the records from which they are made.
	KeepsOrder Order = iota
	// LosesOrder means that each attempt may emit the same records in another order. A join does, because its order depends on free memory.
	LosesOrder
	// MakesOrder means that the node emits the same records in the same order, however its input is ordered. A count by key does.
	MakesOrder
	// UsesOrder means that the emitted records, or the partitions they go to, depend on the order of the input. Examples are a sample,
	// round-robin partitioning, the first of several equal records, and all values of a key one after another.
	UsesOrder
	// Rounds is UsesOrder, with values that may differ in their last bits between attempts even for the same order: sums of floats are
	// added in groups that depend on free memory.
	Rounds
)

// markOrder sets Stage.OrderDependent. A stage comes after the stages whose output it reads.
//
// The blocks of an exchange are unstable if a task that runs again may write the same records to each block in another order. A stage that
// uses the order of unstable blocks writes blocks with other records, not the same records in another order. markOrder marks such a stage.
// The blocks that a marked stage writes are not unstable, because all stages that read them run again together with it.
//
// The head of a loop is unstable if the state that a round makes is, so the walk is repeated until it has found all such heads.
func markOrder(g *Graph, stages []Stage) {
	heads := make([]bool, len(g.Nodes))
	for again := true; again; {
		w := &orderWalk{graph: g, unstable: slices.Clone(heads), at: make([]bool, len(g.Nodes))}
		for i := range stages {
			w.through(&stages[i])
		}
		again = false
		for i := range g.Nodes {
			if loop := g.Nodes[i].Loop; loop != nil && w.unstable[loop.Next] && !w.unstable[i] {
				heads[i], again = true, true
			}
		}
	}
}

// orderWalk follows the records through the stages.
type orderWalk struct {
	graph    *Graph
	unstable []bool // by exchange
	stage    *Stage // the current one
	at       []bool // by node of the stage: whether records leave it in an unstable order
	uses     bool   // a node of the stage has used an unstable order, or has rounded
}

func (w *orderWalk) through(s *Stage) {
	w.stage, w.uses = s, false
	for _, id := range s.Nodes {
		w.pass(&w.graph.Nodes[id])
	}
	isExchange := func(out int) bool { return w.graph.Nodes[out].Kind == Exchange }
	s.OrderDependent = w.uses && slices.ContainsFunc(s.Outputs, isExchange)
	for _, out := range s.Outputs {
		w.unstable[out] = w.unstable[out] || w.at[out] && !s.OrderDependent
	}
	for _, id := range s.Nodes {
		w.at[id] = false
	}
}

// pass computes in what order records leave a node.
func (w *orderWalk) pass(n *Node) {
	root := n.ID == w.stage.Root
	in := w.unstableInput(n, root)
	hashed := n.Kind == Exchange && n.Exchange.Partitioning == ByHash
	for _, side := range n.Sides {
		w.uses = w.uses || !root && w.unstable[side]
	}
	if n.Kind == Exchange && root != hashed {
		w.at[n.ID] = in // an exchange or sink acts on its other side
		return
	}
	switch n.Order {
	case KeepsOrder:
		w.at[n.ID] = in
	case LosesOrder:
		w.at[n.ID] = true
	case MakesOrder:
		w.at[n.ID] = false
	case UsesOrder:
		w.uses = w.uses || in
		w.at[n.ID] = in
	case Rounds:
		w.uses = true
		w.at[n.ID] = in
	}
}

// unstableInput reports whether records come to a node in an unstable order.
func (w *orderWalk) unstableInput(n *Node, root bool) bool {
	if root {
		return slices.ContainsFunc(n.exchanges(), func(x int) bool { return w.unstable[x] })
	}
	return slices.ContainsFunc(n.Inputs, func(in int) bool { return w.at[in] })
}
