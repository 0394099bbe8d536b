package table

import "context"

// Format opens a snapshot of a table. at is the ID of a snapshot that it has returned before, or empty for the one that the job's options select.
// Errors need not name the table.
type Format func(ctx context.Context, name, at string) (*Snapshot, error)

// Snapshot is one version of a table.
type Snapshot struct {
	// ID names the version and the table, as in "version 12 of UUID". Outputs store it as a position, so its form must not change.
	ID     string
	Schema Schema
	Store  Store
	// Scan adds the files to a Scan.
	Scan func(ctx context.Context, s *Scan) error
	// Mark returns exec.TableListing.Mark. It is nil if the format never uses an ID twice.
	Mark func(ctx context.Context) (string, error)
	// Revised returns the snapshot for exec.TableRequest.Revised, whose Scan also follows all later commits. It has the
	// latest schema, because a redo may have filled new columns.
	Revised func(ctx context.Context) (*Snapshot, error)
}

// File is a data file in the Parquet format.
type File struct {
	Location string // as position deletes spell it; see Store.File
	Size     int64
	Rows     int64 // with the deleted ones; negative if unknown
	// Constants are columns with one value in all rows, such as those of a partition. They are not read from the file.
	Constants []Constant
	// Sequence says which delete files apply: position deletes with at least this number, and equality deletes with a greater one.
	Sequence int64

	Vector    *Vector      // may be nil
	Positions []DeleteFile // position deletes that concern only this file
	Shared    []*Deletes
}

// Constant is the value of a field.
type Constant struct {
	ID    int32 `json:"id"`
	Value Value `json:"v,omitzero"`
}

// Deletes are delete files of one kind that apply to many data files, such as those of a partition. A plan has them once.
type Deletes struct {
	// Keys are the columns that equality deletes compare, within the structs around them. The table may have dropped them. Position deletes have none.
	Keys  []*Field     `json:"keys,omitzero"`
	Files []DeleteFile `json:"files"`
}

// DeleteFile is a Parquet file that has the keys of deleted rows, or their files and positions.
type DeleteFile struct {
	Location string `json:"location"`
	Size     int64  `json:"size"`
	Sequence int64  `json:"seq,omitzero"`
}

// Vector is a deletion vector: a Roaring bitmap of the deleted rows of one file, after a magic number.
type Vector struct {
	Inline []byte `json:"inline,omitzero"`
	// Otherwise it is in a file, between 4 bytes of length and 4 of checksum, which Offset and Length include.
	Location string `json:"location,omitzero"`
	Offset   int64  `json:"offset,omitzero"`
	Length   int64  `json:"length,omitzero"`

	Rows int64 `json:"rows"` // that it deletes
}
