package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// An operator whose side input is computed from its own input needs a second pass over its root. A function that ran in
// both passes might give other records the second time, as when it ranges over a map or draws random numbers. So each
// such operator is declared with a spare exchange (see plan.Graph.HasSpare), which the planner connects unless the passes
// share nothing but stored records. The first pass then writes the operator's input there, and no second pass is needed.
//
// A job that quarantines records keeps both passes, because a record that fails in the second must be taken out of the
// first. So does an operator without a spare exchange. The passes are then compared: see checks.Check.Compared.

// computeOnce connects the spare exchanges that are needed, and returns the resulting graph and its stages.
func (r *Rules) computeOnce(j Job, stages []plan.Stage) (*plan.Graph, []plan.Stage, error) {
	g := j.Graph
	if r.Scale == (Scale{}) || len(neededSpares(g, stages, &j, make([]bool, len(g.Nodes)))) == 0 {
		return g, stages, nil
	}
	beforeStored := r.beforeStoredPasses(j, stages)
	for {
		needed := neededSpares(g, stages, &j, beforeStored)
		if len(needed) == 0 {
			return g, stages, nil
		}
		g = g.WithSpares(needed)
		var err error
		if stages, err = r.Stages(g); err != nil {
			return nil, nil, err
		}
	}
}

// neededSpares returns the spare exchanges of the operators that make a stage repeat the work of an earlier pass,
// except for the exempt operators. Of several in a row it returns the first, which may be enough for all.
func neededSpares(g *plan.Graph, stages []plan.Stage, j *Job, exempt []bool) (spares []int) {
	// The run that has sealed a checkpoint may not have quarantined records. See beforeStoredPasses for the other case.
	beforeSeal := leadsTo(g, func(n *plan.Node) bool { return g.StoredOf(n.ID) != nil && g.StoredOf(n.ID).Seal != nil })
	for i := range stages {
		s := &stages[i]
		if s.Pass == 0 || s.Sampled || sharesOnlyStored(g, stages, s, &j.Facts) {
			continue
		}
		isCompared := j.Quarantines && s.Loop == 0 && isRepeatable(g, plan.CountedElsewhere(stages, s))
		waiting := afterPreviousPass(g, stages, s)
		afterSpare := map[int]bool{}
		for _, id := range s.Nodes {
			inputs := g.Nodes[id].Inputs
			afterSpare[id] = len(inputs) == 1 && afterSpare[inputs[0]]
			if afterSpare[id] || exempt[id] {
				continue
			}
			if !g.HasSpare(id) || isStored(&g.Nodes[g.Nodes[id].Inputs[0]], s, &j.Facts) {
				continue
			}
			waits := slices.ContainsFunc(g.Nodes[id].Sides, func(side int) bool { return waiting[side] })
			if waits && (!isCompared || beforeSeal[id]) {
				spares = append(spares, id-1)
				afterSpare[id] = true
			}
		}
	}
	return plan.SortedSet(spares)
}

// sharesOnlyStored reports whether a stage has only its root in common with the earlier passes, and that is stored.
func sharesOnlyStored(g *plan.Graph, stages []plan.Stage, s *plan.Stage, facts *plan.Facts) bool {
	isShared := func(node int) bool { return node != s.Root }
	if slices.ContainsFunc(plan.CountedElsewhere(stages, s), isShared) {
		return false
	}
	return isStored(&g.Nodes[s.Root], s, facts)
}

// isStored reports whether a node is the root of a stage, and yields the same records whenever it is read.
func isStored(n *plan.Node, s *plan.Stage, facts *plan.Facts) bool {
	return n.ID == s.Root && (IsReadAlike(n) || readsVersions(n, facts))
}

// IsReadAlike reports whether a node is an exchange that yields the same records whenever it is read. The others call
// functions of the job, or round floats.
func IsReadAlike(n *plan.Node) bool {
	if n.Kind != plan.Exchange {
		return false
	}
	passesOn := n.Forwards() || n.Keeps() || n.Exchange.Partitioning.IsExplicit()
	return passesOn || n.Order == plan.MakesOrder
}

// isRepeatable reports whether the first nodes of a stage give the same records in each pass, provided that the job's
// functions do.
func isRepeatable(g *plan.Graph, nodes []int) bool {
	reordered := false
	for _, id := range nodes {
		order := g.Nodes[id].Order
		if order == plan.Varies || order == plan.UsesOrder && reordered {
			return false
		}
		reordered = reordered || order == plan.LosesOrder
	}
	return true
}

// afterPreviousPass reports for each exchange whether it is written by the pass before a stage, or by a stage that waits
// for that pass.
func afterPreviousPass(g *plan.Graph, stages []plan.Stage, s *plan.Stage) []bool {
	waits, written := make([]bool, len(stages)), make([]bool, len(g.Nodes))
	for i := range stages[:s.ID] {
		other := &stages[i]
		isPrevious := other.Root == s.Root && other.Pass == s.Pass-1 && !other.Sampled
		waits[i] = isPrevious || slices.ContainsFunc(other.Parents, func(parent int) bool { return waits[parent] })
		for _, out := range other.Outputs {
			written[out] = written[out] || waits[i]
		}
	}
	return written
}
