package planner

import (
	"fmt"

	"fletch/internal/plan"
)

// Settle finalises the stages that Stages returned. It chooses how sorts get their samples (see Shuffle.Optional), sets the numbers of
// partitions, adds the lookup variants and key filters of joins (see Stage.If and KeyFilter), and marks the stages whose output depends on
// order. That renumbers the stages. It uses only the first three facts, which are fixed at submission.
func (r *Rules) Settle(g *plan.Graph, stages []plan.Stage, facts plan.Facts) ([]plan.Stage, error) {
	if facts.Partitions < 0 || facts.Partitions > plan.MaxPartitions {
		return nil, fmt.Errorf("%d partitions: it takes 1 to %d, or 0 to follow the input's size", facts.Partitions, plan.MaxPartitions)
	}
	upstream, err := upstreamBytes(g, stages, &facts)
	if err != nil {
		return nil, err
	}
	if g, stages, err = r.settleSorts(g, stages, upstream, &facts); err != nil {
		return nil, err
	}
	stages = r.addVariants(g, r.settlePartitions(g, stages, facts.Partitions, upstream), upstream, &facts)
	if err := r.settleKept(g, stages, &facts); err != nil {
		return nil, err
	}
	markOrder(g, stages)
	markLoops(g, stages)
	return stages, nil
}
