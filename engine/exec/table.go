package exec

import (
	"context"

	"fletch/engine/plan"
)

// ListTable returns the files of a snapshot, or those that were appended after the snapshot from, unless that is empty. name is the submitted
// pattern. at is the Snapshot of an earlier listing, or empty for the one that the job has asked for.
type ListTable func(ctx context.Context, name, from, at string) (TableListing, error)

// TableListing is what a source reads of a table.
type TableListing struct {
	Snapshot string           // names the snapshot for people; its last word identifies the table
	Files    []plan.FileRange // whole ones, in the order in which they are read
	Layout   string           // see plan.Found
	Warnings []string
}
