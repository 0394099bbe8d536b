package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// taskRule chooses how the input of a stage is divided among tasks.
func (r *Rules) taskRule(g *plan.Graph, s *plan.Stage) plan.TaskRule {
	switch n := &g.Nodes[s.Root]; {
	case n.Kind == plan.Source && !n.Listed(): // also for a sample: items can't be skipped without making them
		return plan.TaskRule{Kind: plan.EqualItems, Tasks: int(plan.CountItemSplits(n.Source)), Items: n.Source.Items, ItemBytes: n.Source.ItemBytes}
	case n.Kind == plan.Source && s.Sampled:
		return plan.TaskRule{Kind: plan.SampledSplits, Sampling: r.Sampling}
	case n.Kind == plan.Source:
		return plan.TaskRule{Kind: plan.EachSplit}
	case s.Sampled && s.Partitions > r.Sampling.Runs && evenlySpread(g, s):
		return plan.TaskRule{Kind: plan.SpacedPartitions, Tasks: r.Sampling.Runs}
	case s.MakesCalls(g):
		return plan.TaskRule{Kind: plan.EqualPartitions, Tasks: s.Partitions}
	case s.Seals:
		return plan.TaskRule{Kind: plan.EqualPartitions, Tasks: 1}
	case s.Sampled && n.Checkpoint != nil:
		return plan.TaskRule{Kind: plan.SampledPieces, GroupBytes: r.Sampling.WholeBytes, GroupPartitions: s.Partitions, Sampling: r.Sampling}
	}
	rule := plan.TaskRule{Kind: plan.GroupedPartitions, GroupBytes: r.groupBytes(g, s), GroupPartitions: s.Partitions}
	if slices.ContainsFunc(s.Outputs, func(out int) bool { return g.Nodes[out].Kind == plan.Sink || g.Nodes[out].Forwards() }) {
		rule.GroupPartitions = r.MaxParts
	}
	return rule
}

// groupBytes returns the size up to which neighbouring partitions of a stage share a task. If the stage only writes files and the job wants
// them to have some size, that is the size of the smallest ones.
func (r *Rules) groupBytes(g *plan.Graph, s *plan.Stage) int64 {
	if x := g.Nodes[s.Root].Exchange; x != nil && x.Partitioning.IsExplicit() {
		return 0 // the job asks for this number of tasks, as only the job knows what a record costs
	}
	group := r.MaxGroupBytes
	for _, out := range s.Outputs {
		to := g.Nodes[out].Sink
		if to == nil || to.FileBytes == 0 || len(to.By) > 0 {
			return r.GroupBytes
		}
		group = min(group, to.FileBytes)
	}
	return max(group, r.GroupBytes)
}

// alignPasses gives the same tasks to all passes over one root. A record that a task has quarantined is left out by the task with the same index
// in the other passes. The largest group keeps the size of files, and the fewest partitions the limit of parts.
func alignPasses(stages []plan.Spec) {
	byRoot := map[int][]*plan.Spec{}
	for i := range stages {
		if s := &stages[i]; s.Rule.Kind == plan.GroupedPartitions && !s.Sampled {
			byRoot[s.Root] = append(byRoot[s.Root], s)
		}
	}
	for _, readers := range byRoot {
		if all(readers, func(s *plan.Spec) bool { return s.Pass == 0 }) {
			continue // they are variants of a join, of which one runs
		}
		rule := readers[0].Rule
		for _, s := range readers {
			rule.GroupBytes, rule.GroupPartitions = max(rule.GroupBytes, s.Rule.GroupBytes), min(rule.GroupPartitions, s.Rule.GroupPartitions)
		}
		for _, s := range readers {
			s.Rule = rule
		}
	}
}

// inputBytes returns the size of the file ranges that the tasks of a rule read.
func inputBytes(rule *plan.TaskRule, splits []plan.Split) (n int64) {
	if rule.Kind == plan.SampledSplits {
		splits = Sampled(rule.Sampling, splits)
	}
	for i := range splits {
		n += splits[i].Length()
	}
	return n
}
