package plan

// TaskRule says how the input of a stage is divided among tasks. It has all parameters, so that every leader makes the same tasks.
type TaskRule struct {
	Kind RuleKind
	// Tasks is the number of tasks, for EqualItems, EqualPartitions and SpacedPartitions. SlicedSplits makes about so many, and
	// CoalescedPartitions too, if it has enough runs and no task gets more than GroupBytes.
	Tasks int
	// FewRuns is a number of runs that CoalescedPartitions does not exceed in order to give them equal numbers of partitions.
	FewRuns int
	// Items and ItemBytes are those of the source's Input, for EqualItems.
	Items, ItemBytes int64
	// Neighbouring partitions share a task up to GroupBytes of measured size, and up to GroupPartitions. A larger partition has a task to itself.
	GroupBytes      int64
	GroupPartitions int
	// Sampling is for SampledSplits and SampledPieces.
	Sampling Sampling
	// Runs is the number of runs, by the measured size of the input, for CoalescedPartitions.
	Runs Grain
	// Folding replaces that size by an estimate. It is zero unless the input is written by combiners and the runs show in an output.
	Folding Folding
	// Striped says for each input of a join whether several tasks may share it in a hot partition: see Stripe. Each gets StripeBytes or more.
	Striped     [2]bool
	StripeBytes int64
}

// Folding says how large the input of a stage counts that combiners have written.
type Folding struct {
	// Copies is how many combiners are assumed to write each key.
	Copies int64
	// KeyBytes is the least that a key counts, and GrowingBytes the assumed size of an accumulator whose size is unknown.
	KeyBytes, GrowingBytes int64
	// InputBytes is the size of the sources upstream. Growing accumulators may hold all of it.
	InputBytes int64
}

// Bytes returns the size of what the combiners have folded, or less if it has few keys.
func (f Folding) Bytes(in *Folded) int64 {
	keys, each := in.Estimate()
	all := MulCapped(in.Records, each)
	if in.Grows {
		all, each = max(all, f.InputBytes), max(each, f.GrowingBytes)
	}
	return min(all, MulCapped(keys, max(MulCapped(each, f.Copies), f.KeyBytes)))
}

// RuleKind is the kind of a TaskRule. Its values are stored.
type RuleKind uint8

// The kinds of task rules.
const (
	EachSplit           RuleKind = iota + 1 // one task for each split of a listed source
	SampledSplits                           // one task for a sample of each split
	EqualItems                              // equal ranges of the items of a source
	EqualPartitions                         // equal ranges of partitions
	GroupedPartitions                       // neighbouring partitions, by their measured sizes
	SpacedPartitions                        // a sample of single partitions, at even distances
	SampledPieces                           // GroupedPartitions of a checkpoint, with a sample of each large one
	SlicedSplits                            // slices of the splits of a source of files
	CoalescedPartitions                     // runs of neighbouring partitions, of which neighbours share a task
)

// ReadsSource reports whether tasks read splits or items, and not partitions.
func (k RuleKind) ReadsSource() bool {
	return k == EachSplit || k == SampledSplits || k == EqualItems || k == SlicedSplits
}

// Sampling says how much of a split or a piece is a sample: Runs evenly spread runs of RunBytes, or everything if that is at most WholeBytes.
type Sampling struct {
	Runs                 int
	RunBytes, WholeBytes int64
}

// Grain says into how many pieces some data is divided, by its size.
type Grain struct {
	// SingleBytes is the size up to which the data stays one piece.
	SingleBytes int64
	// Larger data is divided into Count pieces, or fewer if they would have less than MinBytes, or more if they would have more than MaxBytes.
	Count              int
	MinBytes, MaxBytes int64
}

// Of returns the number of pieces, from 1 to most.
func (g Grain) Of(bytes int64, most int) int {
	if bytes <= g.SingleBytes {
		return 1
	}
	n := max(min(CeilDiv(bytes, max(g.MinBytes, 1)), int64(g.Count)), CeilDiv(bytes, max(g.MaxBytes, 1)))
	return int(max(min(n, int64(most)), 1))
}
