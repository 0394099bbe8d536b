package api

import (
	"maps"
	"slices"

	"fletch/internal/plan"
)

// SplitsOf returns the messages for splits, in the order of the nodes, so that equal splits give equal bytes.
func SplitsOf(splits map[int][]plan.Split) []*NodeSplits {
	var out []*NodeSplits
	for _, node := range slices.Sorted(maps.Keys(splits)) {
		out = append(out, &NodeSplits{Node: narrow(node), Splits: EachAt(splits[node], SplitOf)})
	}
	return out
}

// PlanSplits returns the splits in messages, by node.
func PlanSplits(list []*NodeSplits) (map[int][]plan.Split, error) {
	out := make(map[int][]plan.Split, len(list))
	for _, m := range list {
		splits := make([]plan.Split, len(m.GetSplits()))
		for i, s := range m.GetSplits() {
			split, err := s.Plan()
			if err != nil {
				return nil, err
			}
			splits[i] = *split
		}
		out[int(m.GetNode())] = splits
	}
	return out, nil
}
