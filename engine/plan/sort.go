package plan

import (
	"fmt"
	"slices"
)

// A sort is four consecutive exchanges: an optional one that keeps the input, the sample, the bounds, and the ranges. The first has no users,
// so Stages leaves it out. In that plan the operators before the sort run twice on whatever is sampled. Settle avoids that where it matters:
//
//   - A sort into one partition needs no bounds, and so no sample.
//   - If the input is small, or the sample would be a large part of it, the input is kept, and the sample and the ranges both read it from there.
//
// Masters before version 1.8 don't know Shuffle.Optional, and run the plan of Stages.

// The positions of a sort's exchanges after the optional one.
const (
	sortSample = 1 + iota
	sortBounds
	sortRanges
)

const (
	// Keeping the input takes space and another write. It is done up to alwaysKeptBytes of estimated input, and up to maxKeptBytes if at
	// least one byte in keptShare would be sampled.
	alwaysKeptBytes = 64 << 20
	maxKeptBytes    = 1 << 30
	keptShare       = 4
)

// HasOptional reports whether the graph has an exchange with Shuffle.Optional.
func (g *Graph) HasOptional() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Optional() })
}

// Optional reports whether the node is an exchange with Shuffle.Optional.
func (n *Node) Optional() bool { return n.Exchange != nil && n.Exchange.Optional }

// WithoutOptional returns the node as masters before version 1.8 know it.
func (n *Node) WithoutOptional() Node {
	out := *n
	if n.Optional() {
		x := *n.Exchange
		x.Optional, out.Exchange = false, &x
	}
	return out
}

// beginsSort reports whether a node is the optional exchange of a sort.
func (g *Graph) beginsSort(id int) bool {
	if id+sortRanges >= len(g.Nodes) || !g.Nodes[id].Optional() {
		return false
	}
	kept, sample, ranges := &g.Nodes[id], &g.Nodes[id+sortSample], &g.Nodes[id+sortRanges]
	return kept.Exchange.Partitioning == ByRange && sample.Exchange != nil && sample.Exchange.Thin && slices.Equal(sample.Inputs, kept.Inputs) &&
		ranges.Exchange != nil && slices.Equal(ranges.Inputs, kept.Inputs) && slices.Equal(ranges.Sides, []int{id + sortBounds})
}

// settleSorts returns the graph with its sorts connected in the way that suits their inputs, and its stages.
func settleSorts(g *Graph, stages []Stage, upstream []int64, facts *Facts) (*Graph, []Stage, error) {
	if !g.HasOptional() {
		return g, stages, nil
	}
	repeats := repeatedWork(g, settlePartitions(g, stages, facts.Partitions, upstream), upstream, facts)
	out := *g
	out.Nodes = slices.Clone(g.Nodes)
	for id := range g.Nodes {
		if !g.beginsSort(id) {
			continue
		}
		sample, ranges := &out.Nodes[id+sortSample], &out.Nodes[id+sortRanges]
		switch {
		case partitions(ranges.Exchange, facts.Partitions, upstream[ranges.ID]) == 1:
			ranges.Sides = nil
		case repeats[sample.ID] && upstream[id] <= maxKeptBytes:
			sample.Inputs, ranges.Inputs = []int{id}, []int{id}
		}
	}
	stages, err := Stages(&out)
	return &out, stages, err
}

// repeatedWork reports for each sampled exchange whether a stage that writes it runs functions of the job on a small input, or on
// a large part of its root.
func repeatedWork(g *Graph, stages []Stage, upstream []int64, facts *Facts) []bool {
	repeats, large := make([]bool, len(g.Nodes)), map[int]bool{} // by exchange, and by root
	works := make([]bool, len(g.Nodes))                          // by node: it or one before it in a stage may call a function
	for i := range g.Nodes {
		n := &g.Nodes[i]
		isUnion := n.Kind == Narrow && len(n.Inputs) > 1
		works[i] = n.Kind != Source && n.Checkpoint == nil && (!isUnion || slices.ContainsFunc(n.Inputs, func(in int) bool { return works[in] }))
	}
	for i := range stages {
		s := &stages[i]
		if !s.Sampled {
			continue
		}
		if _, known := large[s.Root]; !known {
			large[s.Root] = s.Partitions <= keptShare*samples || !evenlySpread(g, s)
			if root := &g.Nodes[s.Root]; root.Kind == Source {
				splits := facts.Splits[root.ID] // none for items, whose sample is the whole
				large[s.Root] = mulCapped(bytesOf(Sampled(splits)), keptShare) >= bytesOf(splits)
			}
		}
		for _, out := range s.Outputs {
			repeats[out] = repeats[out] || (large[s.Root] || upstream[out] <= alwaysKeptBytes) && works[g.Nodes[out].Inputs[0]]
		}
	}
	return repeats
}

// settleKept sets the partitions of the optional exchanges that are written, and of checkpoints: see KeptPartition.
func settleKept(g *Graph, stages []Stage, facts *Facts) error {
	writers, most := map[int]int{}, map[int]int{} // by exchange: its writing stages, and the most splits or partitions that one reads
	count := func(x int) int {
		if g.Nodes[x].Checkpoint != nil {
			return writers[x] * max(1, most[x])
		}
		return writers[x] * max(1, min(most[x], maxAutoPartitions/writers[x]))
	}
	for i := range stages {
		s := &stages[i]
		if writers[s.Root] > 0 { // they all come before it
			s.Partitions = count(s.Root)
		}
		for _, out := range s.Outputs {
			if !g.Nodes[out].Optional() && g.Nodes[out].Checkpoint == nil {
				continue
			}
			reads := s.Partitions
			if root := &g.Nodes[s.Root]; root.Kind == Source {
				reads, _, _ = facts.measure(root) //nolint:errcheck // upstreamBytes has reported it
			}
			writers[out], most[out] = writers[out]+1, max(most[out], reads)
			if n := &g.Nodes[out]; n.Checkpoint != nil && writers[out]*most[out] > MaxPartitions {
				return fmt.Errorf("%s: it would have more than %d pieces: put it after a shuffle, or set fewer partitions", n, MaxPartitions)
			}
		}
	}
	for i := range stages {
		s := &stages[i]
		for k, out := range s.Outputs {
			if writers[out] > 0 {
				s.OutputPartitions[k] = count(out) // stages that share this slice have the same outputs
			}
		}
	}
	return nil
}

// KeptPartition returns the partition of an optional exchange or a checkpoint for the records of one split or partition that a stage reads. Each
// writing stage has an equal range of partitions. So the partitions are in the order in which the blocks of any other exchange are read, and a sort
// of them is stable.
func KeptPartition(stages []Stage, s *Stage, exchange, ordinal int) int {
	before, writers := 0, 0
	for i := range stages {
		if slices.Contains(stages[i].Outputs, exchange) {
			if writers++; i < s.ID {
				before++
			}
		}
	}
	each := s.OutputPartitions[slices.Index(s.Outputs, exchange)] / writers
	return before*each + min(ordinal, each-1)
}
