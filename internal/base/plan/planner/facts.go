package planner

import (
	"fmt"
	"slices"

	"fletch/internal/base/plan"
)

// splitsOf returns the splits of a source that is listed.
func splitsOf(f *plan.Facts, n *plan.Node) ([]plan.Split, error) {
	splits, ok := f.Splits[n.ID]
	if !ok {
		return nil, fmt.Errorf("%s: its input has not been listed", n)
	}
	for _, s := range splits {
		if s.Bytes < 0 {
			return nil, fmt.Errorf("%s: a split has %d bytes", n, s.Bytes)
		}
	}
	return splits, nil
}

// measure returns the number of a source's splits, and their size.
func measure(f *plan.Facts, n *plan.Node) (count int, bytes int64, err error) {
	if !n.Listed() {
		return int(plan.CountItemSplits(n.Source)), plan.MulCapped(n.Source.Items, n.Source.ItemBytes), nil
	}
	splits, err := splitsOf(f, n)
	return len(splits), plan.BytesOf(splits), err
}

// partitionBytes returns the measured size of each partition that a stage reads. For a join it adds the sizes of the two inputs.
func partitionBytes(f *plan.Facts, g *plan.Graph, s *plan.Stage) ([]int64, error) {
	var total []int64
	for _, x := range s.Inputs(g) {
		bytes := f.Bytes[x]
		if bytes == nil {
			continue
		}
		if len(bytes) != s.Partitions {
			return nil, fmt.Errorf("%s: sizes of %d partitions are known, the plan has %d", &g.Nodes[x], len(bytes), s.Partitions)
		}
		if total == nil {
			total = bytes
			continue
		}
		total = slices.Clone(total)
		for p, b := range bytes {
			total[p] = plan.AddCapped(total[p], b)
		}
	}
	return total, nil
}

func isPlanned(f *plan.Facts, stage int) bool { return stage < len(f.Tasks) && f.Tasks[stage] > 0 }

func isComplete(f *plan.Facts, stage int) bool { return stage < len(f.Complete) && f.Complete[stage] }
