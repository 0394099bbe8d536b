package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// refinedNodes reports for each node whether Rules.Scale applies to it. It does not if the node leads to a Sample,
// which chooses records by their positions, or to one of the stored checkpoints.
func refinedNodes(g *plan.Graph, stored []int) []bool {
	refined := leadsTo(g, func(n *plan.Node) bool {
		return n.Role == plan.RoleSample || slices.Contains(stored, n.ID)
	})
	for i := range refined {
		refined[i] = !refined[i]
	}
	return refined
}

// leadsTo reports for each node whether it is a target, or one is computed from it. A loop counts as a whole, and so does a sort.
func leadsTo(g *plan.Graph, isTarget func(*plan.Node) bool) []bool {
	leads, ends, todo := make([]bool, len(g.Nodes)), plan.LoopEnds(g), []int(nil)
	for i := range g.Nodes {
		if isTarget(&g.Nodes[i]) {
			todo = append(todo, i)
		}
	}
	for len(todo) > 0 {
		n := &g.Nodes[todo[len(todo)-1]]
		if todo = todo[:len(todo)-1]; leads[n.ID] {
			continue
		}
		leads[n.ID], todo = true, append(append(todo, n.Inputs...), n.Sides...)
		if other, isEnd := ends[n.ID]; isEnd {
			todo = append(todo, other)
		}
		if n.Loop != nil {
			todo = append(todo, n.Loop.Next)
		}
	}
	for i := range g.Nodes {
		if s := plan.SortAt(g, i); s != nil {
			leads[i] = leads[s.Ranges]
		}
	}
	return leads
}

// shownOrder reports for each node whether the order in which records leave it can show in an output. The order depends on the partitions.
//
// It does not show if all records go through operators that keep it, or through joins, into exchanges that make an order of their own, such as a
// count. It shows in the list of quarantined records. It is also fixed before a checkpoint, whose layout has the numbers of partitions.
func shownOrder(g *plan.Graph, quarantines bool) []bool {
	shown := leadsTo(g, func(n *plan.Node) bool { return quarantines || n.Checkpoint != nil })
	for i := len(g.Nodes) - 1; i >= 0; i-- {
		n := &g.Nodes[i]
		if n.Optional() || n.Forwards() {
			shown[i] = true
		}
		// Whether the order of the node's inputs shows:
		var shows bool
		switch {
		case n.Kind == plan.Join:
			shows = shown[i] || n.Order != plan.LosesOrder
		case n.Kind == plan.Narrow || n.Kind == plan.Exchange && n.Exchange.Partitioning == plan.ByHash:
			shows = n.Order != plan.MakesOrder && (shown[i] || n.Order != plan.KeepsOrder)
		default:
			shows = n.Order != plan.MakesOrder
		}
		for _, in := range n.Inputs {
			shown[in] = shown[in] || shows
		}
		for _, side := range n.Sides {
			shown[side] = true
		}
	}
	return shown
}

// dropsRepeatedKeys reports whether an exchange may be the right input of a semi or anti join. Each task drops the keys that it has just seen, so the
// size of such an input depends on the tasks, and it decides the join's variant and runs.
func dropsRepeatedKeys(g *plan.Graph, exchange int) bool {
	next := exchange + 1 // a join follows its inputs
	return next < len(g.Nodes) && g.Nodes[next].Kind == plan.Join && slices.Equal(g.Nodes[next].Lookup, []int{1})
}
