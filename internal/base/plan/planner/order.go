package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// markOrder sets Stage.OrderDependent. A stage comes after the stages whose output it reads.
//
// The blocks of an exchange are unstable if a task that runs again may write the same records to each block in another order. A stage that
// uses the order of unstable blocks writes blocks with other records, not the same records in another order. markOrder marks such a stage.
// The blocks that a marked stage writes are not unstable, because all stages that read them run again together with it.
//
// The head of a loop is unstable if the state that a round makes is, so the walk is repeated until it has found all such heads.
func markOrder(g *plan.Graph, stages []plan.Stage) {
	isExchange := func(out int) bool { return g.Nodes[out].Kind == plan.Exchange }
	walkOrder(g, stages, func(w *orderWalk) {
		w.stage.OrderDependent = w.uses && slices.ContainsFunc(w.stage.Outputs, isExchange)
	})
}

// UnstableOrders returns, for each stage of a plan, the nodes whose records may come in another order in each attempt,
// even if the job's functions are deterministic.
func UnstableOrders(g *plan.Graph, stages []plan.Stage) [][]int {
	unstable := make([][]int, len(stages))
	walkOrder(g, stages, func(w *orderWalk) {
		unstable[w.stage.ID] = slices.DeleteFunc(slices.Clone(w.stage.Nodes), func(id int) bool { return !w.at[id] })
	})
	return unstable
}

// walkOrder calls visit at the end of each stage. If it does so several times, the last one counts.
func walkOrder(g *plan.Graph, stages []plan.Stage, visit func(*orderWalk)) {
	heads := make([]bool, len(g.Nodes))
	for again := true; again; {
		w := &orderWalk{graph: g, unstable: slices.Clone(heads), at: make([]bool, len(g.Nodes))}
		for i := range stages {
			w.through(&stages[i], visit)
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
	graph    *plan.Graph
	unstable []bool      // by exchange
	stage    *plan.Stage // the current one
	at       []bool      // by node of the stage: whether records leave it in an unstable order
	uses     bool        // a node of the stage has used an unstable order, or has rounded
}

func (w *orderWalk) through(s *plan.Stage, visit func(*orderWalk)) {
	w.stage, w.uses = s, false
	for _, id := range s.Nodes {
		w.pass(&w.graph.Nodes[id])
	}
	visit(w)
	for _, out := range s.Outputs {
		w.unstable[out] = w.unstable[out] || w.at[out] && !s.OrderDependent
	}
	for _, id := range s.Nodes {
		w.at[id] = false
	}
}

// pass computes in what order records leave a node.
func (w *orderWalk) pass(n *plan.Node) {
	root := n.ID == w.stage.Root
	in := w.unstableInput(n, root)
	hashed := n.Kind == plan.Exchange && n.Exchange.Partitioning == plan.ByHash
	for _, side := range n.Sides {
		w.uses = w.uses || !root && w.unstable[side]
	}
	if n.Kind == plan.Exchange && root != hashed {
		w.at[n.ID] = in // an exchange or sink acts on its other side
		return
	}
	switch n.Order {
	case plan.KeepsOrder:
		w.at[n.ID] = in
	case plan.LosesOrder:
		w.at[n.ID] = true
	case plan.MakesOrder:
		w.at[n.ID] = false
	case plan.UsesOrder:
		w.uses = w.uses || in
		w.at[n.ID] = in
	case plan.Varies:
		w.uses = true
		w.at[n.ID] = in
	}
}

// unstableInput reports whether records come to a node in an unstable order.
func (w *orderWalk) unstableInput(n *plan.Node, root bool) bool {
	if root {
		return slices.ContainsFunc(plan.InputsOf(n), func(x int) bool { return w.unstable[x] })
	}
	// Only in the planner's own copy of the graph is an optional exchange the input of its readers.
	kept := &w.graph.Nodes[w.stage.Root]
	return slices.ContainsFunc(n.Inputs, func(in int) bool {
		return w.at[in] || kept.Optional() && in == kept.Inputs[0] && w.at[kept.ID]
	})
}
