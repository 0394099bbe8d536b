package plan

import (
	"cmp"
	"slices"
)

const (
	// partitionBytes is the estimated input per partition. It is small enough that the table or sort of one partition fits an attempt's
	// share of memory, and large enough that the fixed costs of a partition don't matter.
	partitionBytes = 32 << 20
	// rangeBytes is partitionBytes for partitions that are ranges. These are sorted, which takes all their records and a list of them at
	// once. If memory holds a partition, it need not be spilled and read again.
	rangeBytes = 16 << 20
	// wantedPartitions is how many partitions a smaller input makes, if each has at least minPartitionBytes. Several tasks then share the
	// work downstream of an exchange, as they share the reading.
	wantedPartitions  = 8
	minPartitionBytes = 4 << 20
	// maxAutoPartitions ends the growth with the input, because more partitions make many small blocks. A job that needs more sets their
	// number.
	maxAutoPartitions = 1024
	// answerPartitions is the least number for the results of calls, which may be much larger than their requests.
	answerPartitions = 16
)

// settlePartitions returns the stages with the numbers of partitions that they read and write. For an exchange, the first of these that
// applies decides:
//
//  1. the number that the exchange names;
//  2. one, if everything goes into one partition;
//  3. the user's setting;
//  4. the estimated bytes of the sources upstream: one partition for each 4 MiB up to 8 partitions, then one for each 32 MiB
//     (16 MiB if partitions are ranges) up to 1024.
//
// The two exchanges of a join have the number that one exchange with the sources of both would have.
func settlePartitions(g *Graph, stages []Stage, setting int, upstream []int64) []Stage {
	counts := make([]int, len(g.Nodes)) // by exchange
	next := map[int]int{}               // by a loop's Next: the partitions of its head
	for i := range g.Nodes {
		switch n := &g.Nodes[i]; n.Kind {
		case Exchange:
			counts[i] = partitions(n.Exchange, setting, upstream[i])
			if g.Nodes[n.Inputs[0]].Calls != nil && n.Exchange.Partitioning == ByRange && setting == 0 {
				counts[i] = max(counts[i], answerPartitions)
			}
			if l := n.Loop; l != nil {
				next[l.Next] = counts[i]
			}
			counts[i] = cmp.Or(next[i], counts[i])
		case Join:
			for _, in := range n.Inputs {
				counts[in] = partitions(g.Nodes[in].Exchange, setting, upstream[i])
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
func upstreamBytes(g *Graph, stages []Stage, facts *Facts) ([]int64, error) {
	bytes := make(map[int]int64) // by source that is read
	for i := range stages {
		n := &g.Nodes[stages[i].Root]
		if n.Kind != Source {
			continue
		}
		_, size, err := facts.measure(n)
		if err != nil {
			return nil, err
		}
		bytes[n.ID] = size
	}
	upstream := make([][]int, len(g.Nodes)) // by node: the sources
	totals := make([]int64, len(g.Nodes))
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Kind == Source {
			upstream[i] = []int{i}
		}
		for _, in := range n.Inputs {
			upstream[i] = union(upstream[i], upstream[in])
		}
		if n.Loop != nil { // the state may grow from what later rounds read
			upstream[i] = slices.DeleteFunc(g.Ancestors(n.Loop.Next), func(id int) bool { return g.Nodes[id].Kind != Source })
		}
		if n.Kind == Exchange || n.Kind == Join {
			for _, source := range upstream[i] {
				totals[i] = addCapped(totals[i], bytes[source])
			}
		}
	}
	return totals, nil
}

// partitions decides for one exchange with that many estimated bytes upstream.
func partitions(x *Shuffle, setting int, bytes int64) int {
	switch {
	case x.Partitions > 0:
		return x.Partitions
	case x.Partitioning == ByNothing:
		return 1
	case setting > 0:
		return setting
	}
	size := int64(partitionBytes)
	if x.Partitioning == ByRange {
		size = rangeBytes
	}
	few := min(ceilDiv(bytes, minPartitionBytes), wantedPartitions)
	return int(min(max(ceilDiv(bytes, size), few, 1), maxAutoPartitions))
}
