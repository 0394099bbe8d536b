package planner

import "fletch/internal/base/plan"

// shares applies the task rule of a stage.
func shares(g *plan.Graph, stages []plan.Spec, s *plan.Spec, f *plan.Facts) ([]plan.Share, error) {
	rule := &s.Rule
	switch rule.Kind {
	case plan.EachSplit, plan.SampledSplits:
		return splitShares(rule, f.Splits[s.Root]), nil
	case plan.SlicedSplits:
		return slicedShares(rule.Tasks, f.Splits[s.Root]), nil
	case plan.EqualItems:
		return equalShares(rule.Items, rule.Tasks), nil
	case plan.EqualPartitions:
		return equalShares(int64(s.Partitions), rule.Tasks), nil
	case plan.SpacedPartitions:
		return spacedShares(s.Partitions, rule.Tasks), nil
	}
	bytes, err := partitionBytes(f, g, &s.Stage)
	if err != nil {
		return nil, err
	}
	if rule.Kind == plan.CoalescedPartitions {
		return coalescedShares(s, stages, bytes, f), nil
	}
	groups := groupedShares(rule, s.Partitions, bytes)
	if rule.Kind == plan.SampledPieces && bytes != nil {
		weighPieces(rule.Sampling, groups, bytes)
	}
	return groups, nil
}

// splitShares makes one task for each split, or for its sample. An input without data gets one task too, so that its outputs exist and are empty.
func splitShares(rule *plan.TaskRule, splits []plan.Split) []plan.Share {
	shares := equalShares(int64(len(splits)), max(len(splits), 1))
	for i := 0; rule.Kind == plan.SampledSplits && i < len(splits); i++ {
		sample := sampleOf(rule.Sampling, &splits[i])
		if shares[i].Sample = sample; sample != nil && sample.Bytes < splits[i].Bytes {
			shares[i].Weight = float64(splits[i].Bytes) / float64(sample.Bytes)
		}
	}
	return shares
}

// slicedShares cuts splits into about n slices. Those of one split have equal sizes.
func slicedShares(n int, splits []plan.Split) []plan.Share {
	shares, total := equalShares(int64(len(splits)), max(len(splits), 1)), plan.BytesOf(splits)
	// The sum is rounded, not each number: a few slices more than the slots can take at once would make a stage take another task's time.
	var bytes, before int64
	for i := 0; total > 0 && i < len(splits); i++ {
		bytes = plan.AddCapped(bytes, splits[i].Bytes)
		upTo := max((plan.Scaled(2*int64(n), bytes, total)+1)/2, before+1)
		shares[i].Cuts, before = cutsOf(&splits[i], upTo-before), upTo
	}
	return shares
}

// cutsOf returns the offsets that cut a split into n equal slices. A cut within a range that is not divisible moves to its nearer end, so there may
// be fewer.
func cutsOf(split *plan.Split, n int64) (cuts []int64) {
	files, length, begin, last := split.Files, split.Length(), int64(0), int64(0)
	for i := int64(1); i < n && length > 0; i++ {
		at := plan.Scaled(length, i, n)
		for at-begin >= files[0].Length {
			begin, files = begin+files[0].Length, files[1:]
		}
		if f := &files[0]; !f.Divisible && at-begin <= f.Length/2 {
			at = begin
		} else if !f.Divisible {
			at = plan.AddCapped(begin, f.Length)
		}
		if last < at && at < length {
			cuts, last = append(cuts, at), at
		}
	}
	return cuts
}

// equalShares divides [0, total) into n ranges whose lengths differ by one at most.
func equalShares(total int64, n int) []plan.Share {
	shares, lo := make([]plan.Share, n), int64(0)
	for i := range shares {
		hi := lo + total/int64(n)
		if int64(i) < total%int64(n) {
			hi++
		}
		shares[i], lo = plan.Share{Lo: lo, Hi: hi}, hi
	}
	return shares
}

// spacedShares reads n partitions at even distances.
func spacedShares(partitions, n int) []plan.Share {
	shares := make([]plan.Share, n)
	for i := range shares {
		p := int64(i * partitions / n)
		shares[i] = plan.Share{Lo: p, Hi: p + 1, Weight: float64(partitions) / float64(n)}
	}
	return shares
}

// groupedShares groups neighbouring partitions into tasks. A group ends before the partition that would take it beyond a size or a number of
// partitions. Empty partitions cost nothing and stay with their neighbours.
func groupedShares(rule *plan.TaskRule, partitions int, bytes []int64) (shares []plan.Share) {
	lo, sum := 0, int64(0)
	for p, b := range bytes {
		if sum = plan.AddCapped(sum, b); sum > rule.GroupBytes && sum > b && b > 0 || p-lo == rule.GroupPartitions {
			shares = append(shares, plan.Share{Lo: int64(lo), Hi: int64(p)})
			lo, sum = p, b
		}
	}
	return append(shares, plan.Share{Lo: int64(lo), Hi: int64(partitions)})
}

// weighPieces makes the task of each large piece read a sample: one row in its weight. See plan.Task.SampleRows.
func weighPieces(s plan.Sampling, shares []plan.Share, bytes []int64) {
	for i, share := range shares {
		if size := plan.Sum(bytes[share.Lo:share.Hi]); size > s.WholeBytes {
			shares[i].Weight = float64(size) / float64(int64(s.Runs)*s.RunBytes)
		}
	}
}

// Regroup divides the splits of a connector among n tasks, in their order.
func Regroup(splits []plan.Split, n int) []plan.Split {
	out := make([]plan.Split, n)
	for i, s := range splits {
		to := &out[i*n/len(splits)]
		to.Opaque, to.Bytes = append(to.Opaque, s.Opaque...), plan.AddCapped(to.Bytes, s.Bytes)
	}
	return out
}
