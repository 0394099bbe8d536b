package planner

import "fletch/internal/base/plan"

// Skewed returns the largest partition that a stage reads if it is skewed, and nil otherwise. If a root has several stages, only the first
// one that reads all of it reports the skew. The stage's parents must be complete.
func (r *Rules) Skewed(g *plan.Graph, s *plan.Stage, facts plan.Facts) *plan.Skew {
	bytes, err := partitionBytes(&facts, g, s)
	if err != nil || s.Pass > 0 || s.Sampled || g.Nodes[s.Root].Optional() || g.Nodes[s.Root].Keeps() && s.Grain != "" || g.Nodes[s.Root].Checkpoint != nil {
		return nil
	}
	largest := plan.Skew{}
	for p, b := range bytes {
		if b > largest.Bytes {
			largest.Partition, largest.Bytes = p, b
		}
	}
	if largest.Bytes <= r.SkewBytes || float64(largest.Bytes)*float64(len(bytes)) <= float64(r.SkewTimes)*float64(plan.Sum(bytes)) {
		return nil
	}
	largest.MeanBytes = plan.Sum(bytes) / int64(len(bytes))
	return &largest
}
