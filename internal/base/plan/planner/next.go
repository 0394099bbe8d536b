package planner

import (
	"fmt"
	"slices"

	"fletch/internal/base/plan"
)

// Next returns the tasks of the stages that can be planned now: those that are not planned yet and whose parents are all complete. Call it
// at the start and whenever a stage has completed. It also returns the stages to skip, because their outputs are made by another variant (see
// plan.Stage.If); they count as complete from then on.
//
// Divisions are in the order of their stages, and each has at least one task. They follow from the stages and the facts, even if other rules
// have made the stages: r only limits the number of tasks, and says what counts as skew.
func (r *Rules) Next(g *plan.Graph, stages []plan.Spec, facts plan.Facts) (divisions []plan.Division, skip []int, err error) {
	due, skip := dueStages(stages, facts)
	// The tasks of sources are counted before any is made. Making a million only to refuse them would stall the leader.
	total, err := r.countSourceTasks(g, due, &facts)
	if err != nil {
		return nil, nil, err
	}
	for _, n := range facts.Tasks {
		total += n
	}
	for _, s := range due {
		if total > r.MaxTasks {
			break
		}
		d := plan.Division{Stage: s.ID, Skew: r.Skewed(g, &s.Stage, facts)}
		if d.Shares, err = shares(g, stages, s, &facts); err != nil {
			return nil, nil, err
		}
		if d.Skew != nil && slices.ContainsFunc(d.Shares, func(h plan.Share) bool { return h.Stripes > 0 && h.Lo == int64(d.Skew.Partition) }) {
			d.Skew = nil
		}
		if total += d.Len(s.Rule.Kind); s.Rule.Kind.ReadsSource() {
			total -= len(d.Shares) // they are counted already
		}
		d.FiltersJoin = s.Filter != nil && plan.Sum(facts.Bytes[s.Filter.Exchange]) <= s.Filter.MaxBytes
		d.SkipsTransfers = skippedTransfers(&s.Stage, d.FiltersJoin, &facts)
		divisions = append(divisions, d)
	}
	if total > r.MaxTasks {
		return nil, nil, fmt.Errorf("job %s needs more than %d tasks, the limit: read larger files or set fewer partitions", g.Job, r.MaxTasks)
	}
	return divisions, skip, nil
}

// skippedTransfers returns Task.SkipsTransfers. A task that does not apply the stage's Filter isn't told where the blocks of its exchange are.
func skippedTransfers(s *plan.Stage, filtersJoin bool, f *plan.Facts) (skipped uint64) {
	for i, t := range s.Transfers[:min(len(s.Transfers), plan.MaxTransfers)] {
		isWithheld := s.Filter != nil && s.Filter.Exchange == t.From && !filtersJoin
		if isWithheld || plan.Sum(f.Bytes[t.From]) > s.TransferBytes {
			skipped |= 1 << i
		}
	}
	return skipped
}

// dueStages returns the stages that get their tasks now, and those to skip.
func dueStages(stages []plan.Spec, f plan.Facts) (due []*plan.Spec, skip []int) {
	f.Complete = append(slices.Clone(f.Complete), make([]bool, max(0, len(stages)-len(f.Complete)))...)
	for i := range stages {
		switch s := &stages[i]; {
		case !plannable(&f, &s.Stage):
		case conditionsHold(&f, stages, s):
			due = append(due, s)
		default:
			skip, f.Complete[i] = append(skip, i), true
		}
	}
	return due, skip
}

// plannable reports whether a stage is not planned yet and can be planned now.
func plannable(f *plan.Facts, s *plan.Stage) bool {
	if isPlanned(f, s.ID) || isComplete(f, s.ID) {
		return false
	}
	return all(s.Parents, func(parent int) bool { return isComplete(f, parent) })
}

// conditionsHold reports whether a stage has to run. The stages that decide it are complete.
func conditionsHold(f *plan.Facts, stages []plan.Spec, s *plan.Spec) bool {
	return all(s.If, func(c plan.Condition) bool {
		return c.Small == (plan.Sum(f.Bytes[c.Exchange]) <= s.SmallBytes(c) && blocks(f, stages, s.Parents, c.Exchange) <= s.Lookup.Blocks)
	})
}

// blocks returns how many blocks the complete stages among parents have written to an exchange, if that counts.
func blocks(f *plan.Facts, stages []plan.Spec, parents []int, exchange int) (n int) {
	if !countsBlocks(stages, exchange) {
		return 0
	}
	for _, p := range parents {
		if i := slices.Index(stages[p].Outputs, exchange); i >= 0 && p < len(f.Tasks) {
			n += f.Tasks[p] * stages[p].OutputPartitions[i]
		}
	}
	return n
}

// countsBlocks reports whether the conditions on an exchange limit its blocks. They don't if that number may depend on the slots.
func countsBlocks(stages []plan.Spec, exchange int) bool {
	for i := range stages {
		if stages[i].Grain != "" && slices.Contains(stages[i].Inputs, exchange) {
			return false
		}
	}
	return true
}

// countSourceTasks returns the number of tasks of those stages that read a source.
func (r *Rules) countSourceTasks(g *plan.Graph, stages []*plan.Spec, f *plan.Facts) (total int, err error) {
	for _, s := range stages {
		switch n := &g.Nodes[s.Root]; {
		case s.Rule.Kind == plan.EqualItems:
			total += s.Rule.Tasks
		case s.Rule.Kind.ReadsSource():
			splits, err := splitsOf(f, n)
			if err != nil {
				return 0, err
			}
			if len(splits) > r.MaxTasks {
				return 0, fmt.Errorf("%s: %d splits make more than %d tasks, the limit: read larger files", n, len(splits), r.MaxTasks)
			}
			total += max(len(splits), 1)
		}
	}
	return total, nil
}
