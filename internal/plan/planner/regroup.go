package planner

import "fletch/internal/plan"

// Regroup divides the splits of a connector among n tasks, in their order.
func Regroup(splits []plan.Split, n int) []plan.Split {
	out := make([]plan.Split, n)
	for i, s := range splits {
		to := &out[i*n/len(splits)]
		to.Opaque, to.Bytes = append(to.Opaque, s.Opaque...), plan.AddCapped(to.Bytes, s.Bytes)
	}
	return out
}
