package plan

// Facts is what the planner knows of a job besides its graph. Facts are added while stages are planned and completed.
type Facts struct {
	// Splits are the splits of each source that is listed, by node. Sources of items need none: see CountItemSplits.
	Splits map[int][]Split
	// Partitions is the user's setting for exchanges that name no number; zero follows the input's size.
	Partitions int
	// Slots is how many tasks can run at once; zero if that is unknown. No output depends on it.
	Slots int
	// Tasks is the number of tasks by stage, zero for a stage that is not planned yet. It may be nil if no stage is.
	Tasks []int
	// Complete records for each stage whether all its tasks are committed. It may be nil if no stage is complete.
	Complete []bool
	// Bytes is what the complete stages wrote, by exchange and partition: see ShuffleOutput.
	Bytes map[int][]int64
	// Folded is what the combiners of the complete stages have folded, by exchange, if a stage that is not planned yet needs it.
	Folded map[int]*Folded
	// Damaged are the checkpoints of which a piece could not be read.
	Damaged []int
	// Dropped is how many rows each key filter has dropped so far. It is only shown.
	Dropped map[Transfer]int64
}
