package sim

import (
	"fletch/internal/base/plan"
	"fletch/internal/driver/control/planlog"
)

// newPlanner returns the planner of a master's process. Half of them have rules of their own, as another build would. So a job is often planned
// by one build and continued by another.
func (w *world) newPlanner() *planlog.Planner {
	p := planlog.New()
	if r := &p.Rules; w.chance(1, 2) {
		r.GroupBytes, r.MaxParts = 1<<w.rand.IntN(26), 1<<w.rand.IntN(8)
		r.Lookup.Bytes, r.Lookup.Blocks, r.Filter.Bytes = 1<<w.rand.IntN(28), 1<<w.rand.IntN(14), 1<<w.rand.IntN(28)
		r.Sampling.Runs, r.SkewBytes, r.MaxLookups = 1+w.rand.IntN(8), 1<<w.rand.IntN(26), w.rand.IntN(4)
	}
	// The simulated inputs are small, and each partition costs time.
	s := &p.Rules.Scale
	s.Parts = plan.Grain{SingleBytes: 1 << w.rand.IntN(22), Count: 1 + w.rand.IntN(w.scale.partitions), MinBytes: 1 << w.rand.IntN(22), MaxBytes: 1 << 30}
	s.Inner = s.Parts
	s.MinTaskBytes, s.StripeBytes, s.TasksPerSlot, s.AssumedSlots = 1<<w.rand.IntN(22), 1<<w.rand.IntN(10), 1+w.rand.IntN(2), 4
	p.Rules.PartitionBytes = 1 << (20 + w.rand.IntN(6))
	return p
}
