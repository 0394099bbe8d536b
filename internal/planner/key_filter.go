package planner

import (
	"slices"

	"fletch/internal/plan"
)

// filter gives a KeyFilter to the stages that write only the large input of a join, and reports whether there are any. Small is the other
// input, 0 or 1. Waiting for it creates no cycle: only the join reads the large input, and the join waits for the small one anyway.
func (vb *variantBuilder) filter(join *plan.Node, small int) (added bool) {
	if !slices.Contains(join.Filtered, 1-small) {
		return false
	}
	side, large := join.Inputs[small], join.Inputs[1-small]
	before, smallWriters := vb.writers(large), vb.writers(side)
	most := vb.rules.Filter.Blocks
	if vb.scaler.refines(join.ID) {
		most = vb.rules.Scale.MaxBlocks
	}
	if vb.repeatsInvariant(join, before) || vb.mostBlocks(smallWriters, side) > most || vb.fused+len(before)*len(smallWriters) > vb.rules.MaxFused {
		return false
	}
	for _, p := range before {
		if p.alone() {
			p.stage.Filter = &plan.KeyFilter{Exchange: side, MaxBytes: min(vb.rules.Filter.Bytes, vb.upstream[large]/2)}
			p.stage.Sides, p.parents = union(p.stage.Sides, []int{side}), append(p.parents, smallWriters...)
			vb.fused += len(smallWriters)
			added = true
		}
	}
	return added
}

// mostBlocks returns a bound on the blocks that stages write to an exchange. The actual number may depend on the memory and the slots.
// Slices of splits don't count, as there are few.
func (vb *variantBuilder) mostBlocks(writers []*linkedStage, exchange int) (blocks int) {
	for _, w := range writers {
		s := &w.stage
		blocks += max(vb.scaler.splits(s.Root), s.Partitions) * s.OutputPartitions[slices.Index(s.Outputs, exchange)]
	}
	return blocks
}
