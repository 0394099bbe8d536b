package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// coalescedShares makes runs of neighbouring partitions, and then tasks of neighbouring runs. Bytes has the measured size of each partition, or is
// nil.
func coalescedShares(s *plan.Spec, stages []plan.Spec, bytes []int64, f *plan.Facts) []plan.Share {
	if bytes = slices.Clone(bytes); bytes == nil {
		bytes = make([]int64, s.Partitions)
	}
	rule := &s.Rule
	hot, stripeBytes := hotPartitions(s, stages, bytes, f)
	for _, h := range hot {
		bytes[h.Lo] = 0
	}
	total := plan.Sum(bytes)
	var runs []plan.Share
	switch folded := f.Folded[s.Root]; {
	case rule.Folding == plan.Folding{}:
		runs = equalSums(bytes, countRuns(rule, total, s.Partitions, countFilled(bytes)), s.Partitions)
	case folded == nil:
		runs = equalShares(int64(s.Partitions), 1)
	default: // the measured sizes depend on the memory
		runs = equalShares(int64(s.Partitions), countRuns(rule, rule.Folding.Bytes(folded), s.Partitions, s.Partitions))
	}
	taskBytes := max(rule.GroupBytes, 1)
	if len(hot) > 0 {
		taskBytes = min(taskBytes, stripeBytes)
	}
	tasks := max(int64(rule.Tasks), plan.CeilDiv(total, taskBytes))
	if wave := int64(rule.Tasks); wave > 0 { // so that the slots don't wait for one last task
		tasks = plan.CeilDiv(tasks, wave) * wave
	}
	return isolate(tasksOfRuns(runs, bytes, tasks, rule), hot)
}

// countRuns returns the number of runs for partitions with so many bytes, of which some are filled.
func countRuns(rule *plan.TaskRule, bytes int64, partitions, filled int) int {
	wanted := rule.Runs.Of(bytes, partitions)
	if wanted <= rule.FewRuns {
		return min(evenly(filled, wanted), rule.FewRuns)
	}
	return evenly(filled, wanted)
}

// tasksOfRuns makes about n tasks of equal size, each of which has at most rule.GroupPartitions runs.
func tasksOfRuns(runs []plan.Share, bytes []int64, n int64, rule *plan.TaskRule) []plan.Share {
	if n >= int64(len(runs)) {
		return runs
	}
	sizes := make([]int64, len(runs))
	for i, r := range runs {
		sizes[i] = plan.Sum(bytes[r.Lo:r.Hi])
	}
	const manyRuns = 4 // for each task; then one more matters little
	if filled := countFilled(sizes); filled < manyRuns*int(n) {
		n = int64(evenly(filled, int(n)))
	}
	tasks := equalSums(sizes, int(n), rule.GroupPartitions)
	for i, t := range tasks {
		tasks[i] = plan.Share{Lo: runs[t.Lo].Lo, Hi: runs[t.Hi-1].Hi}
		for _, r := range runs[t.Lo+1 : t.Hi] {
			tasks[i].Cuts = append(tasks[i].Cuts, r.Lo)
		}
	}
	return tasks
}

// evenly returns the least number of groups, from n on, into which count things can be divided evenly but for the last group. If a few groups had two
// things and the others one, a stage would wait for those.
func evenly(count, n int) int { return max(int(plan.CeilDiv(int64(count), int64(max(count/n, 1)))), 1) }

func countFilled(sizes []int64) int {
	return len(slices.DeleteFunc(slices.Clone(sizes), func(size int64) bool { return size == 0 }))
}

// equalSums divides sizes into about n ranges with equal sums, or into more if a range would have more than most sizes.
// Zeros stay with their neighbours.
func equalSums(sizes []int64, n, most int) (ranges []plan.Share) {
	left, lo, sum := plan.Sum(sizes), 0, int64(0) // left is the sum from lo on
	for i, size := range sizes {
		// The target follows what is left, so that one large size does not leave too few ranges for the others.
		full := len(ranges) < n-1 && size > 0 && sum > 0 && plan.AddCapped(sum, size/2) > left/int64(n-len(ranges))
		if full || i-lo == most {
			ranges = append(ranges, plan.Share{Lo: int64(lo), Hi: int64(i)})
			left, lo, sum = left-sum, i, 0
		}
		sum = plan.AddCapped(sum, size)
	}
	return append(ranges, plan.Share{Lo: int64(lo), Hi: int64(len(sizes))})
}
