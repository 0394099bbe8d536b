package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// hotPartitions returns the shares of those partitions of a join that several tasks read in stripes, and the size of the largest stripe. Such a
// partition has more than twice the size of a run. Bytes has the sizes of both inputs together.
func hotPartitions(s *plan.Spec, stages []plan.Spec, bytes []int64, f *plan.Facts) (hot []plan.Share, stripeBytes int64) {
	total := plan.Sum(bytes)
	runBytes := max(total/int64(s.Rule.Runs.Of(total, s.Partitions)), s.Rule.StripeBytes, 1)
	for p, both := range bytes {
		for input, x := range s.Inputs {
			if both/2 <= runBytes || input >= len(s.Rule.Striped) || !s.Rule.Striped[input] || f.Bytes[x] == nil {
				continue
			}
			// Each stripe reads all of the other input. Together they read at most three times the partition.
			own := f.Bytes[x][p]
			n := min(plan.CeilDiv(own, runBytes), 2*(own/max(both-own, 1)), int64(producers(f, stages, s.Parents, x)))
			if n > 1 {
				hot = append(hot, plan.Share{Lo: int64(p), Hi: int64(p) + 1, Stripes: int(n), Input: input})
				stripeBytes = max(stripeBytes, own/n, 1)
				break
			}
		}
	}
	return hot, stripeBytes
}

// producers returns how many tasks of the complete stages among parents have written an exchange.
func producers(f *plan.Facts, stages []plan.Spec, parents []int, exchange int) (n int) {
	for _, p := range parents {
		if slices.Contains(stages[p].Outputs, exchange) && p < len(f.Tasks) {
			n += f.Tasks[p]
		}
	}
	return n
}

// isolate takes the hot partitions out of the tasks' shares, and puts their own shares in between. Both are in the order of their partitions.
func isolate(shares, hot []plan.Share) (out []plan.Share) {
	add := func(s *plan.Share, lo, hi int64) {
		if lo < hi {
			out = append(out, plan.Share{Lo: lo, Hi: hi, Cuts: slices.DeleteFunc(slices.Clone(s.Cuts), func(cut int64) bool { return cut <= lo || cut >= hi })})
		}
	}
	for i := range shares {
		s, lo := &shares[i], shares[i].Lo
		for ; len(hot) > 0 && hot[0].Lo < s.Hi; hot = hot[1:] {
			add(s, lo, hot[0].Lo)
			out, lo = append(out, hot[0]), hot[0].Hi
		}
		add(s, lo, s.Hi)
	}
	return out
}
