package planner

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/plan"
)

func TestPartitionsFollowUpstreamSources(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawGraph(t)
		facts := drawFacts(t, g)
		stages, err := rules.Stages(g)
		if err != nil {
			t.Fatal(err)
		}
		open := slices.Clone(stages)
		parted, err := rules.Settle(g, stages, facts)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(open, stages) {
			t.Fatal("Partitions changed its argument")
		}
		for i, s := range parted {
			want := 0
			if in := s.Inputs(g); len(in) > 0 {
				want = wantPartitions(g, facts, s.Root, g.Nodes[in[0]].Exchange)
			}
			if s.Partitions != want {
				t.Fatalf("stage %d has %d partitions, want %d", i, s.Partitions, want)
			}
			for k, out := range s.Outputs {
				want := 0
				if x := g.Nodes[out].Exchange; x != nil {
					reads := out
					for _, n := range g.Nodes {
						if n.Kind == plan.Join && slices.Contains(n.Inputs, out) {
							reads = n.ID
						}
					}
					want = wantPartitions(g, facts, reads, x)
				}
				if have := s.OutputPartitions[k]; have != want {
					t.Fatalf("stage %d writes %d partitions of %d, want %d", i, have, out, want)
				}
			}
		}
	})
}

// wantPartitions returns the number of partitions of an exchange whose records come from what is above a node.
func wantPartitions(g *plan.Graph, facts plan.Facts, node int, x *plan.Shuffle) int {
	upstream := make(map[int]bool)
	inputsAbove(g, node, upstream)
	var bytes int64
	for a := range upstream {
		bytes += plan.BytesOf(facts.Splits[a])
	}
	each := rules.PartitionBytes
	if x.Partitioning == plan.ByRange {
		each = rules.RangeBytes
	}
	switch {
	case x.Partitions > 0:
		return x.Partitions
	case facts.Partitions > 0:
		return facts.Partitions
	default:
		n := 1
		for int64(n)*rules.MinPartitionBytes < bytes && (n < int(rules.WantedPartitions) || int64(n)*each < bytes) {
			n++
		}
		return n
	}
}

// inputsAbove collects a node and those above it.
func inputsAbove(g *plan.Graph, node int, into map[int]bool) {
	into[node] = true
	for _, in := range g.Nodes[node].Inputs {
		if !into[in] {
			inputsAbove(g, in, into)
		}
	}
}

// ancestors collects a stage and those above it.
func ancestors(stages []plan.Stage, i int, into map[int]bool) {
	if into[i] {
		return
	}
	into[i] = true
	for _, parent := range stages[i].Parents {
		ancestors(stages, parent, into)
	}
}
