package planner

import (
	"cmp"
	"slices"

	"fletch/internal/base/plan"
)

// filter gives a KeyFilter to the stages that write only the large input of a join, and reports whether there are any. Small is the other
// input, 0 or 1, and bytes is KeyFilter.MaxBytes. Waiting for the small input creates no cycle: only the join reads the large one, and the
// join waits for both anyway.
func (vb *variantBuilder) filter(join *plan.Node, small int, bytes int64) (added bool) {
	if !slices.Contains(join.Filtered, 1-small) {
		return false
	}
	side, large := join.Inputs[small], join.Inputs[1-small]
	before, smallWriters := vb.writers(large), vb.writers(side)
	most := vb.mostFilterBlocks(join.ID)
	if vb.repeatsInvariant(join, before) || vb.mostBlocks(smallWriters, side) > most || vb.fused+len(before)*len(smallWriters) > vb.rules.MaxFused {
		return false
	}
	for _, p := range before {
		if p.alone() {
			p.stage.Filter = &plan.KeyFilter{Exchange: side, MaxBytes: cmp.Or(bytes, vb.filterBytes(join, large, p))}
			p.stage.Sides, p.parents = union(p.stage.Sides, []int{side}), append(p.parents, smallWriters...)
			vb.fused += len(smallWriters)
			added = true
		}
	}
	return added
}

// mostFilterBlocks limits the blocks whose keys filter the records of a node.
func (vb *variantBuilder) mostFilterBlocks(node int) int {
	if vb.scaler.refines(node) {
		return vb.rules.Scale.MaxBlocks
	}
	return vb.rules.Filter.Blocks
}

// filterBytes returns KeyFilter.MaxBytes for a stage that writes the large input of a join. The filter pays only if
// that input is clearly the larger one. Its sources tell its size, except after a self-join, which usually multiplies
// the records. A join whose order shows has no such exception, because checkpoints don't record their filters.
func (vb *variantBuilder) filterBytes(join *plan.Node, large int, writer *linkedStage) int64 {
	hidden := vb.scaler.refines(join.ID) && !vb.scaler.shown[join.ID]
	if hidden && slices.ContainsFunc(writer.stage.Nodes, vb.isSelfJoin) {
		return vb.rules.Filter.Bytes
	}
	return min(vb.rules.Filter.Bytes, vb.upstream[large]/2)
}

// isSelfJoin reports whether a node is an inner join whose inputs seem to be the same records, as their estimates are.
func (vb *variantBuilder) isSelfJoin(id int) bool {
	n := &vb.graph.Nodes[id]
	return len(n.Lookup) == 2 && vb.sizes[n.Inputs[0]] == vb.sizes[n.Inputs[1]]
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
