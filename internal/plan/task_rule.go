package plan

// TaskRule says how the input of a stage is divided among tasks. It has all parameters, so that every leader makes the same tasks.
type TaskRule struct {
	Kind RuleKind
	// Tasks is the number of tasks, for EqualItems, EqualPartitions and SpacedPartitions.
	Tasks int
	// Items and ItemBytes are those of the source's Input, for EqualItems.
	Items, ItemBytes int64
	// Neighbouring partitions share a task up to GroupBytes of measured size, and up to GroupPartitions. A larger partition has a task to itself.
	GroupBytes      int64
	GroupPartitions int
	// Sampling is for SampledSplits and SampledPieces.
	Sampling Sampling
}

// RuleKind is the kind of a TaskRule. Its values are stored.
type RuleKind uint8

// The kinds of task rules.
const (
	EachSplit         RuleKind = iota + 1 // one task for each split of a listed source
	SampledSplits                         // one task for a sample of each split
	EqualItems                            // equal ranges of the items of a source
	EqualPartitions                       // equal ranges of partitions
	GroupedPartitions                     // neighbouring partitions, by their measured sizes
	SpacedPartitions                      // a sample of single partitions, at even distances
	SampledPieces                         // GroupedPartitions of a checkpoint, with a sample of each large one
)

// ReadsSource reports whether tasks read splits or items, and not partitions.
func (k RuleKind) ReadsSource() bool { return k == EachSplit || k == SampledSplits || k == EqualItems }

// Sampling says how much of a split or a piece is a sample: Runs evenly spread runs of RunBytes, or everything if that is at most WholeBytes.
type Sampling struct {
	Runs                 int
	RunBytes, WholeBytes int64
}
