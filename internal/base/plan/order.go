package plan

// Order is a node's effect on the order of records. It matters when a task runs again: see Stage.OrderDependent.
type Order uint8

// The values of Order. For an exchange by hash the order describes the side that reads it, for any other exchange the side that writes it.
const (
	// KeepsOrder means that records leave in the order of the records from which they are made.
	KeepsOrder Order = iota
	// LosesOrder means that each attempt may emit the same records in another order. A join does, because its order depends on free memory.
	LosesOrder
	// MakesOrder means that the node emits the same records in the same order, however its input is ordered. A count by key does.
	MakesOrder
	// UsesOrder means that the emitted records, or the partitions they go to, depend on the order of the input. Examples are a sample,
	// round-robin partitioning, the first of several equal records, and all values of a key one after another.
	UsesOrder
	// Varies is UsesOrder, with values that may differ between attempts even for the same order: the answers of a Call, the output of a Pipe,
	// and sums of floats, which are added in groups that depend on free memory.
	Varies
)
