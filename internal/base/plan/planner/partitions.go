package planner

import (
	"cmp"
	"slices"

	"fletch/internal/base/plan"
)

// settlePartitions returns the stages with the numbers of partitions that they read and write. For an exchange, the first of these that
// applies decides:
//
//  1. the number that the exchange names;
//  2. one, if everything goes into one partition;
//  3. the user's setting;
//  4. the estimated bytes of the sources upstream: see Rules.PartitionBytes, and Scale.
//
// The two exchanges of a join have the number that one exchange with the sources of both would have.
func (r *Rules) settlePartitions(g *plan.Graph, stages []plan.Stage, sc *scaler) []plan.Stage {
	setting, upstream := sc.Facts.Partitions, sc.upstream
	counts := make([]int, len(g.Nodes)) // by exchange
	next := map[int]int{}               // by a loop's Next: the partitions of its head
	for i := range g.Nodes {
		switch n := &g.Nodes[i]; n.Kind {
		case plan.Exchange:
			counts[i] = r.partitions(n.Exchange, setting, upstream[i])
			if g.Nodes[n.Inputs[0]].Calls != nil && n.Exchange.Partitioning == plan.ByRange && setting == 0 {
				counts[i] = max(counts[i], r.AnswerPartitions)
			}
			if n.Exchange.Partitioning != plan.ByRange || len(n.Sides) > 0 { // otherwise it has no bounds
				counts[i] = sc.partitions(i, n.Exchange, counts[i])
			}
			if l := n.Loop; l != nil {
				next[l.Next] = counts[i]
			}
			counts[i] = cmp.Or(next[i], counts[i])
		case plan.Join:
			for _, in := range n.Inputs {
				x := g.Nodes[in].Exchange
				counts[in] = sc.partitions(i, x, r.partitions(x, setting, upstream[i]))
			}
		}
	}
	stages = slices.Clone(stages)
	for i := range stages {
		s := &stages[i]
		for _, in := range s.Inputs(g) {
			s.Partitions = counts[in]
		}
		s.OutputPartitions = make([]int, len(s.Outputs))
		for k, out := range s.Outputs {
			s.OutputPartitions[k] = counts[out]
		}
	}
	return stages
}

// upstreamBytes returns, for each exchange and join, the estimated bytes of all sources upstream. Each source counts once.
func upstreamBytes(g *plan.Graph, stages []plan.Stage, facts *plan.Facts) ([]int64, error) {
	bytes := make(map[int]int64) // by source that is read
	for i := range stages {
		n := &g.Nodes[stages[i].Root]
		if n.Kind != plan.Source {
			continue
		}
		_, size, err := measure(facts, n)
		if err != nil {
			return nil, err
		}
		bytes[n.ID] = size
	}
	upstream := make([][]int, len(g.Nodes)) // by node: the sources
	totals := make([]int64, len(g.Nodes))
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Kind == plan.Source {
			upstream[i] = []int{i}
		}
		for _, in := range n.Inputs {
			upstream[i] = union(upstream[i], upstream[in])
		}
		if n.Loop != nil { // the state may grow from what later rounds read
			upstream[i] = slices.DeleteFunc(g.Ancestors(n.Loop.Next), func(id int) bool { return g.Nodes[id].Kind != plan.Source })
		}
		if n.Kind == plan.Exchange || n.Kind == plan.Join {
			for _, source := range upstream[i] {
				totals[i] = plan.AddCapped(totals[i], bytes[source])
			}
		}
	}
	return totals, nil
}

// partitions decides for one exchange with that many estimated bytes upstream.
func (r *Rules) partitions(x *plan.Shuffle, setting int, bytes int64) int {
	switch {
	case x.Partitions > 0:
		return x.Partitions
	case x.Partitioning == plan.ByNothing:
		return 1
	case setting > 0:
		return setting
	}
	size := r.PartitionBytes
	if x.Partitioning == plan.ByRange {
		size = r.RangeBytes
	}
	few := min(plan.CeilDiv(bytes, r.MinPartitionBytes), r.WantedPartitions)
	return int(min(max(plan.CeilDiv(bytes, size), few, 1), int64(r.MaxAutoPartitions)))
}
