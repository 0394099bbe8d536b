package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// A sort is four exchanges: an optional one that keeps the input, the sample, the bounds, and the ranges. The first has no users,
// so Stages leaves it out. In that plan the operators before the sort run twice on whatever is sampled. Settle avoids that where it matters:
//
//   - A sort into one partition needs no bounds, and so no sample. If functions may make much of a small input, that is decided when they have run.
//   - If the input is small, or the sample would be a large part of it, the input is kept, and the sample and the ranges both read it from there.

// settleSorts returns the graph with its sorts connected in the way that suits their inputs, and its stages.
func (r *Rules) settleSorts(g *plan.Graph, stages []plan.Stage, sc *scaler) (*plan.Graph, []plan.Stage, error) {
	if !g.HasOptional() {
		return g, stages, nil
	}
	upstream, facts := sc.upstream, &sc.Facts
	repeats := r.repeatedWork(g, r.settlePartitions(g, stages, sc.unscaled()), sc)
	out := *g
	out.Nodes = slices.Clone(g.Nodes)
	for id := range g.Nodes {
		s := plan.SortAt(g, id)
		if s == nil {
			continue
		}
		sample, ranges := &out.Nodes[s.Sample], &out.Nodes[s.Ranges]
		switch {
		case r.partitions(ranges.Exchange, facts.Partitions, upstream[ranges.ID]) == 1 && (!repeats[sample.ID] || !sc.adapts(s.Ranges, ranges.Exchange)):
			ranges.Sides = nil
		case repeats[sample.ID] && (upstream[id] <= r.MaxKeptBytes || sc.refines(s.Ranges)):
			sample.Inputs, ranges.Inputs = []int{id}, []int{id}
		}
		for i := s.Ranges + 1; sc.scales() && i < len(g.Nodes); i++ {
			if n := &out.Nodes[i]; slices.Contains(n.Sides, s.Bounds) { // it counts the ranges' records, so the same stages must write it
				n.Inputs, n.Sides = ranges.Inputs, ranges.Sides
			}
		}
	}
	stages, err := r.Stages(&out)
	return &out, stages, err
}

// skipSmallSamples makes the stages that compute the bounds of a sort depend on the size of its kept input.
func (sc *scaler) skipSmallSamples(stages []plan.Stage) {
	g, kept := sc.Graph, map[int]int{} // by the root of such a stage
	for id := range g.Nodes {
		s := plan.SortAt(g, id)
		if s != nil && sc.adapts(s.Ranges, g.Nodes[s.Ranges].Exchange) && slices.ContainsFunc(stages, func(s plan.Stage) bool { return s.Root == id }) {
			kept[id], kept[s.Sample] = id, id
		}
	}
	for i := range stages {
		if x, ok := kept[stages[i].Root]; ok && decidesBounds(g, &stages[i]) {
			stages[i].If = []plan.Condition{{Exchange: x}}
		}
	}
}

// decidesBounds reports whether a stage samples the kept input of a sort, or reads a sample.
func decidesBounds(g *plan.Graph, s *plan.Stage) bool {
	x := g.Nodes[s.Root].Exchange
	return s.Grain != "" && x != nil && (x.Optional && s.Sampled || x.Thin)
}

// repeatedWork reports for each sampled exchange whether a stage that writes it runs functions of the job on a small input, or on
// a large part of its root. Decompressing and parsing a large input counts as such work.
func (r *Rules) repeatedWork(g *plan.Graph, stages []plan.Stage, sc *scaler) []bool {
	upstream, facts := sc.upstream, &sc.Facts
	repeats, large := make([]bool, len(g.Nodes)), map[int]bool{} // by exchange, and by root
	works := make([]bool, len(g.Nodes))                          // by node: it or one before it in a stage may call a function
	for i := range g.Nodes {
		n := &g.Nodes[i]
		isUnion := n.Kind == plan.Narrow && len(n.Inputs) > 1
		works[i] = n.Kind != plan.Source && n.Checkpoint == nil && (!isUnion || slices.ContainsFunc(n.Inputs, func(in int) bool { return works[in] }))
	}
	for i := range stages {
		s := &stages[i]
		if !s.Sampled {
			continue
		}
		if _, known := large[s.Root]; !known {
			large[s.Root] = s.Partitions <= r.KeptShare*r.Sampling.Runs || !evenlySpread(g, s)
			if root := &g.Nodes[s.Root]; root.Kind == plan.Source {
				splits := facts.Splits[root.ID] // none for items, whose sample is the whole
				large[s.Root] = plan.MulCapped(plan.BytesOf(Sampled(r.Sampling, splits)), int64(r.KeptShare)) >= plan.BytesOf(splits)
			}
		}
		for _, out := range s.Outputs {
			small := upstream[out] <= r.AlwaysKeptBytes
			parses := sc.refines(out) && plan.BytesOf(facts.Splits[s.Root]) > r.AlwaysKeptBytes
			repeats[out] = repeats[out] || (large[s.Root] || small) && (works[g.Nodes[out].Inputs[0]] || parses)
		}
	}
	return repeats
}
