package plan

import (
	"fmt"
	"strings"

	"fletch/internal/base/plan/where"
	"fletch/internal/base/text/units"
)

// Input describes what a source reads: files, or a number of items without storage.
type Input struct {
	// Patterns are paths, directories or globs of files.
	Patterns []string `json:"patterns,omitempty"`
	// Items is the number of records (or of a user's units of work) of a source without files. ItemBytes is the estimated size of one.
	Items     int64 `json:"items,omitempty"`
	ItemBytes int64 `json:"item_bytes,omitempty"`
	// Cut is how the files may be split. The format sets it, because the planner does not open files.
	Cut Cut `json:"cut,omitempty"`
	// Multiline is set if records may span several lines, as in a JSON array. A file with such records is not split. With CutNever, it only
	// says that the files are text, so that the size of compressed ones is estimated.
	Multiline bool `json:"multiline,omitempty"`
	// Where are conditions on columns. Directories whose names exclude all records are not listed. The reader checks the others.
	Where []where.Condition `json:"where,omitempty"`
	// TablesAsFiles reads the files of a table, such as one of Delta Lake, without a proof that they hold its current rows.
	TablesAsFiles bool `json:"tables_as_files,omitempty"`
	// OnlyNew says that the source has a position, and reads only what the job's outputs have not consumed in earlier jobs.
	OnlyNew bool `json:"only_new,omitempty"`
	// Rereads says that each run may read the source again: see engine.AllowRereading.
	Rereads bool `json:"-"`
	// EqualFiles says that files with equal content are different deliveries: see engine.AllowEqualFiles.
	EqualFiles bool `json:"-"`
	// Table is set if the only pattern names a table, whose files the job's own code lists. It says which snapshot is read, such as "latest".
	Table string `json:"table,omitempty"`
	// Found is what the patterns matched when the job was submitted. It is nil before.
	Found *Found `json:"found,omitempty"`
}

// Cut is how a file may be split among tasks.
type Cut uint8

// The ways to divide files.
const (
	// CutText is for lines. The content decides: a plain text may be cut at every byte, a compressed one can only be read from its beginning.
	CutText Cut = iota
	// CutBlocks is for files of blocks, such as Parquet. They may be cut at every byte: a block belongs to the range that contains its
	// midpoint. The reader finds the blocks, and it takes a sample by itself: see Split.OneIn.
	CutBlocks
	// CutNever is for files that one task has to read as a whole.
	CutNever
)

// Found summarises the files that the patterns of a source matched.
type Found struct {
	Files   int    `json:"files"`
	Bytes   int64  `json:"bytes"`             // as stored
	LeftOut int    `json:"left_out"`          // names that are not part of the input: temporary and hidden files, and other entries that are not data
	Example string `json:"example,omitempty"` // one of these

	// Of a source with Input.OnlyNew, whose Files and Bytes count only the new files:
	Consumed int `json:"consumed,omitempty"` // files that earlier jobs have consumed
	Adopted  int `json:"adopted,omitempty"`  // files that this job records as consumed, without reading them
	Waiting  int `json:"waiting,omitempty"`  // new files that a limit leaves for later runs
	// From and To are the positions between which a connector's source or a table is read. A table always has To, which identifies its snapshot.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// Consumes is what the job's commit adds to the output's list of consumed files, in an encoding of package ledger. It covers all such
	// sources of the job, and one of them has it. It is empty if there is nothing to add.
	Consumes string `json:"-"`
	// Layout is what all tasks of a table need, such as its schema, in the encoding of its reader.
	Layout string `json:"-"`
}

// Name says what a source reads: its first pattern and how many more it has, or its number of items. It leaves out the parts of a URL that
// may hold credentials.
func (in *Input) Name() string {
	if len(in.Patterns) == 0 {
		return units.Plural(in.Items, "item")
	}
	name := in.Patterns[0]
	if scheme, rest, isURL := strings.Cut(name, "://"); isURL {
		if query := strings.IndexAny(rest, "?#"); query >= 0 && strings.HasPrefix(strings.ToLower(scheme), "http") { // elsewhere ? is a wildcard
			rest = rest[:query]
		}
		name = scheme + "://" + WithoutUser(rest)
	}
	if more := len(in.Patterns) - 1; more > 0 {
		name += fmt.Sprintf(" and %d more", more)
	}
	return name
}

// WithoutUser removes the user and password from what follows the scheme of a URL.
func WithoutUser(address string) string {
	host, _, _ := strings.Cut(address, "/")
	return address[strings.LastIndexByte(host, '@')+1:]
}
