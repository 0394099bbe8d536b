package plan

// Audit is what other programs have done to the destination of a connector, as far as its sink can tell.
type Audit struct {
	Contents Contents
	// StateLost says that the table refers to a stored value that is gone. That value counts as empty.
	StateLost bool
	// Undone has the commits with a stored value whose rows a restore has removed, by the IDs of their sinks. Revived has
	// those whose rows it has brought back. Both are the net effect since the latest commit that has recorded its ID. A
	// commit without a recorded ID appears as "".
	Undone, Revived []string
}

// Contents says whether a destination has records.
type Contents uint8

// The contents.
const (
	UnknownContents Contents = iota
	NoRecords
	SomeRecords
	ReplacedRecords   // there are some, but the destination was rebuilt or restored without its stored values
	UnrecordedRecords // jobs have written some without storing a value
)

// Written is a data file that a commit adds to an output.
type Written struct {
	Name string `json:"name"` // relative to the output, or to a table's directory of data
	Rows int64  `json:"rows"`
	// Replaces names the partition whose earlier rows the commit removes, if it replaces partitions.
	Replaces string `json:"replaces,omitempty"`
}
