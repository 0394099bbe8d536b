package plan

import "slices"

// These limits say how much may be written to an exchange whose keys filter the other input of a join. They exceed those of a lookup,
// because tasks keep only a summary of the keys.
const (
	filterBytes  = 128 << 20
	filterBlocks = 65_536
)

// KeyFilter lets a stage that writes the large input of a join drop the records that can't have a match, so that these are not shuffled.
//
// Filtering changes the measured size of the large input, and so the tasks of the join. The decision must therefore be the same in every
// run. It depends only on the size of the small input's rows, which no combiner writes: see ShuffleOutput.
type KeyFilter struct {
	Exchange int   `json:"exchange"`  // the small input; it is among Stage.Sides
	MaxBytes int64 `json:"max_bytes"` // the size of the small input up to which the tasks have Task.FiltersJoin set
}

// filter gives a KeyFilter to the stages that write only the large input of a join, and reports whether there are any. Small is the other
// input, 0 or 1. Waiting for it creates no cycle: only the join reads the large input, and the join waits for the small one anyway.
func (f *forker) filter(join *Node, small int) (added bool) {
	if !slices.Contains(join.Filtered, 1-small) {
		return false
	}
	side, large := join.Inputs[small], join.Inputs[1-small]
	before, deciders := f.writers(large), f.writers(side)
	if f.repeatsInvariant(join, before) || f.mostBlocks(deciders, side) > filterBlocks || f.fused+len(before)*len(deciders) > maxFused {
		return false
	}
	for _, p := range before {
		if p.alone() {
			p.stage.Filter = &KeyFilter{side, min(filterBytes, f.upstream[large]/2)}
			p.stage.Sides, p.parents = union(p.stage.Sides, []int{side}), append(p.parents, deciders...)
			f.fused += len(deciders)
			added = true
		}
	}
	return added
}

// mostBlocks returns a bound on the blocks that stages write to an exchange. The actual number may depend on the memory: see sameBlocks.
func (f *forker) mostBlocks(writers []*way, exchange int) (blocks int) {
	for _, w := range writers {
		s := &w.stage
		blocks += max(f.sourceTasks[s.Root], s.Partitions) * s.OutputPartitions[slices.Index(s.Outputs, exchange)]
	}
	return blocks
}
