package plan

import "slices"

// Keeps reports whether the node is an exchange that stores its input in order, and is not optional. Its partitions are ranges of that order: see
// KeptPartition. Any number of them gives the right result.
func (n *Node) Keeps() bool { return n.Exchange != nil && n.Role == RoleKeep }

// KeptPartition returns the partition of an exchange that keeps its input, or of a checkpoint, for the records of one split or partition that a stage reads. Each
// writing stage has an equal range of partitions. So the partitions are in the order in which the blocks of any other exchange are read, and a sort
// of them is stable.
func KeptPartition(stages []Stage, s *Stage, exchange, ordinal int) int {
	before, writers := 0, 0
	for i := range stages {
		if slices.Contains(stages[i].Outputs, exchange) {
			if writers++; i < s.ID {
				before++
			}
		}
	}
	each := s.OutputPartitions[slices.Index(s.Outputs, exchange)] / writers
	if s.Ordinals > each {
		ordinal = ordinal * each / s.Ordinals
	}
	return before*each + min(ordinal, max(each-1, 0))
}

// Enumerates reports whether the node gives records their positions.
func (n *Node) Enumerates() bool { return n.Kind == Narrow && n.Role == RoleEnumerate }
