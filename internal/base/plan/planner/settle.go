package planner

import (
	"fmt"

	"fletch/internal/base/plan"
)

// Settle finalises the stages that Stages returned. It chooses the orders of multi-way joins (see Stage.JoinTree) and how sorts get their samples (see Shuffle.Optional), sets the numbers of
// partitions, adds the lookup variants and key filters of joins (see Stage.If and KeyFilter), and marks the stages whose output depends on
// order. That renumbers the stages. It uses only the first three facts, which are fixed at submission.
func (r *Rules) Settle(g *plan.Graph, stages []plan.Stage, facts plan.Facts) ([]plan.Stage, error) {
	stages, _, err := r.settle(Job{Graph: g, Facts: facts}, stages)
	return stages, err
}

// settle is Settle. It also returns what has decided how finely the stages are divided.
func (r *Rules) settle(j Job, stages []plan.Stage) ([]plan.Stage, *scaler, error) {
	facts := &j.Facts
	if facts.Partitions < 0 || facts.Partitions > plan.MaxPartitions {
		return nil, nil, fmt.Errorf("%d partitions: it takes 1 to %d, or 0 to follow the input's size", facts.Partitions, plan.MaxPartitions)
	}
	stored := r.storedUnscaled(j, stages)
	g, stages, err := r.computeOnce(j, stages)
	if err != nil {
		return nil, nil, err
	}
	g, joinOrders := r.orderJoins(g, facts)
	if j.Graph = g; joinOrders != nil {
		if stages, err = r.Stages(g); err != nil {
			return nil, nil, err
		}
	}
	upstream, err := upstreamBytes(g, stages, facts)
	if err != nil {
		return nil, nil, err
	}
	sc := r.newScaler(j, upstream, stored)
	sc.joinOrders = joinOrders
	if g, stages, err = r.settleSorts(g, stages, sc); err != nil {
		return nil, nil, err
	}
	stages = r.addVariants(g, r.settlePartitions(g, stages, sc), sc)
	sc.markJoins(stages)
	sc.divide(stages)
	sc.skipSmallSamples(stages)
	if err := r.settleKept(g, stages, sc); err != nil {
		return nil, nil, err
	}
	markOrder(g, stages)
	markLoops(g, stages)
	sc.lengthenLoopTasks(stages)
	return stages, sc, nil
}
