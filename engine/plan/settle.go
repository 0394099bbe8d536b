package plan

import "fmt"

// Settle finalises the stages that Stages returned. It chooses how sorts get their samples (see Shuffle.Optional), sets the numbers of
// partitions, adds the lookup variants and key filters of joins (see Stage.If and KeyFilter), and marks the stages whose output depends on
// order. That renumbers the stages. It uses only the first three facts, which are fixed at submission.
func Settle(g *Graph, stages []Stage, facts Facts) ([]Stage, error) {
	if facts.Partitions < 0 || facts.Partitions > MaxPartitions {
		return nil, fmt.Errorf("%d partitions: it takes 1 to %d, or 0 to follow the input's size", facts.Partitions, MaxPartitions)
	}
	upstream, err := upstreamBytes(g, stages, &facts)
	if err != nil {
		return nil, err
	}
	if g, stages, err = settleSorts(g, stages, upstream, &facts); err != nil {
		return nil, err
	}
	stages = forks(g, settlePartitions(g, stages, facts.Partitions, upstream), upstream, &facts)
	if err := settleKept(g, stages, &facts); err != nil {
		return nil, err
	}
	markOrder(g, stages)
	markLoops(g, stages)
	return stages, nil
}
