package plan

import "slices"

// Sort names the other exchanges of a sort. Its optional exchange, which may keep the input, has this description.
type Sort struct {
	Sample int // a sample of the input
	Bounds int // computed from the sample
	Ranges int // the input, partitioned by the bounds
}

// fits reports whether the sort's exchanges are connected as the planner expects. Their numbers must be those of nodes.
func (s *Sort) fits(g *Graph, kept *Node) bool {
	sample, ranges := &g.Nodes[s.Sample], &g.Nodes[s.Ranges]
	return kept.Optional() && kept.Exchange.Partitioning == ByRange && sample.Exchange != nil && sample.Exchange.Thin && slices.Equal(sample.Inputs, kept.Inputs) &&
		ranges.Exchange != nil && slices.Equal(ranges.Inputs, kept.Inputs) && slices.Equal(ranges.Sides, []int{s.Bounds})
}

// SortAt returns the sort whose optional exchange is a node, or nil.
func SortAt(g *Graph, id int) *Sort {
	s := g.Nodes[id].Sort
	if s == nil || min(s.Sample, s.Bounds, s.Ranges) <= id || max(s.Sample, s.Bounds, s.Ranges) >= len(g.Nodes) || !s.fits(g, &g.Nodes[id]) {
		return nil
	}
	return s
}

// HasOptional reports whether the graph has an exchange with Shuffle.Optional.
func (g *Graph) HasOptional() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Optional() })
}

// Optional reports whether the node is an exchange with Shuffle.Optional.
func (n *Node) Optional() bool { return n.Exchange != nil && n.Exchange.Optional }

// WriterStage returns the number of the stage that writes an exchange with the records that s reads. It is s, or the stage of which s reads
// a sample. If a join has two variants, both stages belong to the same one.
func WriterStage(stages []Stage, s *Stage, exchange int) int {
	variant := slices.DeleteFunc(slices.Clone(s.If), func(c Condition) bool { return c.Exchange == s.Root }) // only a large input is sampled
	return slices.IndexFunc(stages, func(w Stage) bool {
		return w.Root == s.Root && !w.Sampled && slices.Contains(w.Outputs, exchange) && slices.Equal(w.If, variant)
	})
}
