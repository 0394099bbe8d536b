package exec

import (
	"context"

	"fletch/internal/base/plan"
)

// ListTable returns the files that a source reads of a table.
type ListTable func(context.Context, TableRequest) (TableListing, error)

// TableRequest says what to list.
type TableRequest struct {
	Name string // the submitted pattern
	At   string // the Snapshot of an earlier listing; empty for the one that the job has asked for
	From string // likewise; if it is not empty, only the files that were appended since are listed
	// FromMark is the Mark that was last stored with the position, if any. One of another snapshot than From is ignored.
	FromMark string
	// Adopt skips what can't be read after From, with a warning.
	Adopt bool
	// Revised lists what the rows up to At have become through all later redos of the table's writers. It is an error if
	// anything else may have changed or deleted them.
	Revised bool
}

// TableListing is what a source reads of a table.
type TableListing struct {
	Snapshot string           // names the snapshot for people; its last word identifies the table
	Files    []plan.FileRange // whole ones, in the order in which they are read
	Layout   string           // see plan.Found
	Warnings []string
	// Mark tells apart snapshots with one name, as when a table is restored from a backup and its version numbers repeat.
	// It is stored beside a position, whose text has a fixed form. It may be empty.
	Mark string
	// Revisions names the redos after From that have replaced earlier rows. Their files are not listed. Applied names
	// those whose files are listed in place of the replaced ones. A redo has the same name in all listings.
	Revisions, Applied []string
}
