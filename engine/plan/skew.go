package plan

// Skew describes a partition that is much larger than the others that a stage reads. One task reads all of it, and the job waits for that
// task.
type Skew struct {
	Partition int   `json:"partition"`
	Bytes     int64 `json:"bytes"`
	MeanBytes int64 `json:"mean_bytes"` // of all partitions
}

const (
	skewTimes = 4 // times the mean
	skewBytes = 32 << 20
)

// Skewed returns the largest partition that a stage reads if it is skewed, and nil otherwise. If a root has several stages, only the first
// one that reads all of it reports the skew. The stage's parents must be complete.
func Skewed(g *Graph, s *Stage, facts Facts) *Skew {
	bytes, err := facts.bytes(g, s)
	if err != nil || s.Pass > 0 || s.Sampled || g.Nodes[s.Root].Optional() || g.Nodes[s.Root].Checkpoint != nil {
		return nil
	}
	largest := Skew{}
	for p, b := range bytes {
		if b > largest.Bytes {
			largest.Partition, largest.Bytes = p, b
		}
	}
	if largest.Bytes <= skewBytes || float64(largest.Bytes)*float64(len(bytes)) <= skewTimes*float64(sum(bytes)) {
		return nil
	}
	largest.MeanBytes = sum(bytes) / int64(len(bytes))
	return &largest
}
