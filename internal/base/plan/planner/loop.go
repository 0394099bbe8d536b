package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// markLoops sets Stage.Loop.
func markLoops(g *plan.Graph, stages []plan.Stage) {
	heads := plan.LoopHeads(g)
	for i := range stages {
		stages[i].Loop = plan.HeadAmong(heads, stages[i].Reads(g))
	}
}

// repeatsInvariant reports whether a join in a loop would repeat, in each round, stages that write one of its inputs once.
func (vb *variantBuilder) repeatsInvariant(join *plan.Node, before []*linkedStage) bool {
	return vb.heads[join.ID] != 0 && slices.ContainsFunc(before, func(p *linkedStage) bool { return plan.HeadAmong(vb.heads, p.reads) == 0 })
}

// reshapesLoop reports whether a node of a loop gets the stages and runs that suit a loop. Before a checkpoint it does
// not, because those are part of the layout of stored checkpoints.
func (sc *scaler) reshapesLoop(node int) bool {
	return sc.refines(node) && !sc.beforeCheckpoint[node]
}

// repeats reports whether a stage runs in each round of a loop that is reshaped.
func (sc *scaler) repeats(s *plan.Stage) bool {
	return sc.reshapesLoop(s.Root) && plan.HeadAmong(sc.heads, s.Reads(sc.Graph)) != 0
}

// foldingOfRound adapts the assumed sizes of keys and accumulators to the Round. They were chosen for the Parts, and
// would divide a state of a few keys, such as the centres of clusters.
func (s *Scale) foldingOfRound(f plan.Folding, hasSmallInput bool) plan.Folding {
	times := max(s.Parts.SingleBytes/max(s.Round.SingleBytes, 1), 1)
	f.KeyBytes /= times
	f.GrowingBytes /= times
	if hasSmallInput {
		f.GrowingBytes = 0
	}
	return f
}

// addLoopLookup adds the lookup variant of a join in a loop, and reports whether it did. Estimates say little there,
// because the state counts as large as all that the loop reads. A constant input is the better one to look up, as it is
// sent and indexed only once. So is an aggregate that updates the state, which then stays where it is.
func (vb *variantBuilder) addLoopLookup(join *plan.Node) bool {
	head := vb.heads[join.ID]
	if head == 0 || !vb.scaler.reshapesLoop(join.ID) {
		return false
	}
	readsState := func(p *linkedStage) bool { return p.stage.Root == head }
	aggregates := func(p *linkedStage) bool {
		x := vb.graph.Nodes[p.stage.Root].Exchange
		return x != nil && x.Combine
	}
	for _, small := range slices.Backward(join.Lookup) {
		large := join.Inputs[1-small]
		updates := all(vb.writers(join.Inputs[small]), aggregates) && all(vb.writers(large), readsState)
		if vb.heads[join.Inputs[small]] != 0 && !updates {
			continue
		}
		for _, p := range vb.writers(large) {
			if readsState(p) { // reading it again costs much less than shuffling it
				vb.detach(p, large)
			}
		}
		if vb.addLookup(join, small, usualLimit) {
			vb.filter(join, small, usualLimit)
			return true
		}
	}
	return false
}

// loopTaskBytes limits the input of a task that lengthenLoopTasks plans, and so the work that a failure costs.
const loopTaskBytes = 512 << 20

// lengthenLoopTasks plans only one task for each slot where a round aggregates its state or a join. Such a stage sends
// messages along the edges of a graph, so each task sees most keys, and its combiner writes them all. The runs stay.
func (sc *scaler) lengthenLoopTasks(stages []plan.Stage) {
	g := sc.Graph
	combines := func(out int) bool { return g.Nodes[out].Exchange.Combine }
	for id, rule := range sc.taskRules {
		s := &stages[id]
		spreads := s.Loop != 0 && (s.Root == s.Loop || g.Nodes[s.Root].Order == plan.LosesOrder)
		if !spreads || s.Pass > 0 || !all(s.Outputs, combines) {
			continue
		}
		slots := sc.slots()
		if rule.GroupBytes = loopTaskBytes; rule.Kind == plan.CoalescedPartitions {
			rule.Tasks = slots
		} else {
			rule.GroupPartitions = (s.Partitions + slots - 1) / slots
		}
		sc.taskRules[id] = rule
	}
}

// spreadStates marks the stages that spread the state of their loop: see plan.Stage.SpreadsState. No reader may be able
// to tell, because a saved state is not spread.
func (sc *scaler) spreadStates(stages []plan.Stage) {
	for i := range stages {
		s := &stages[i]
		if !sc.repeats(s) || sc.Graph.Nodes[s.Root].Kind != plan.Exchange {
			continue
		}
		head := plan.HeadAmong(sc.heads, s.Reads(sc.Graph))
		next := sc.Graph.Nodes[head].Loop.Next
		spreads := slices.Contains(s.Outputs, next)
		for k, other := range stages {
			alsoWrites := k != i && slices.Contains(other.Outputs, next)
			reads := other.Root == head || other.Root == next
			hasOneRun := sc.taskRules[k].Runs.SingleBytes >= sc.rules.PartitionBytes
			canTell := reads && other.Grain != anyRuns && !hasOneRun
			spreads = spreads && !alsoWrites && !canTell
		}
		if spreads {
			s.Grain += plan.SpreadingGrain
		}
	}
}

// passesStateOn reports whether an output is the next state of a loop, and comes from the current one or from a join.
// Even a small state then needs several partitions, because a lookup may multiply its records in the next round.
func (sc *scaler) passesStateOn(root, out *plan.Node) bool {
	if !out.Forwards() || !sc.reshapesLoop(out.ID) {
		return false
	}
	_, isNext := plan.LoopEnds(sc.Graph)[out.ID]
	return isNext && (root.Loop != nil || root.Order == plan.LosesOrder)
}

// feedsRounds reports whether the rounds of a loop that is reshaped read an output in the runs of its root: as their
// state, or as a constant input. It is false unless these runs may be divided as suits the loop.
func (sc *scaler) feedsRounds(root, out *plan.Node) bool {
	return out.Forwards() && out.Checkpoint == nil && sc.reshapesLoop(root.ID) && sc.hidesDivision(root.ID)
}
