package plan

import "fletch/engine/plan/where"

// Input says what a source reads: files, or a number of items without storage.
type Input struct {
	// Patterns are paths, directories or globs of files.
	Patterns []string `json:"patterns,omitempty"`
	// Items is the number of records (or of a user's units of work) of a source without files. ItemBytes is the estimated size of one.
	Items     int64 `json:"items,omitempty"`
	ItemBytes int64 `json:"item_bytes,omitempty"`
	// Cut says how the files may be divided. The format knows that, and who plans the job does not look into them.
	Cut Cut `json:"cut,omitempty"`
	// Multiline says that the records of some texts go over several lines, as in a JSON array. Such a text is not cut.
	Multiline bool `json:"multiline,omitempty"`
	// Where are conditions on columns. Directories whose names exclude all records are not listed. The reader checks the others.
	Where []where.Condition `json:"where,omitempty"`
	// Found is what the patterns named when the job was submitted. It is nil before.
	Found *Found `json:"found,omitempty"`
}

// Cut says how a file may be divided among tasks.
type Cut uint8

// The ways to divide files.
const (
	// CutText is for lines. The content decides: a plain text may be cut at every byte, a compressed one can only be read from its beginning.
	CutText Cut = iota
	// CutBlocks is for files of blocks, such as Parquet. They may be cut at every byte: a block belongs to the range that has the byte in its
	// middle. The reader finds the blocks, and it takes a sample by itself: see Split.OneIn.
	CutBlocks
	// CutNever is for files that one task has to read as a whole.
	CutNever
)

// Found is what the patterns of a source named.
type Found struct {
	Files   int    `json:"files"`
	Bytes   int64  `json:"bytes"`             // as stored
	LeftOut int    `json:"left_out"`          // names that are not part of the input: temporary and hidden files, and other things that are no data
	Example string `json:"example,omitempty"` // one of these
}
