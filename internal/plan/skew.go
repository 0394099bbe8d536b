package plan

// Skew describes a partition that is much larger than the others that a stage reads. One task reads all of it, and the job waits for that
// task.
type Skew struct {
	Partition int   `json:"partition"`
	Bytes     int64 `json:"bytes"`
	MeanBytes int64 `json:"mean_bytes"` // of all partitions
}
