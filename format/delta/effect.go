package delta

import (
	"fmt"

	"fletch/format/internal/table"
)

// effect is what one commit does.
type effect struct {
	header
	version int64
	later   bool // see table.Commit
	info    commitInfo

	files   []table.File // with new rows that may match
	added   []string     // the locations of all files with new rows
	copies  []string     // those of the other files that it adds
	removed []string
	changes bool // it changes or deletes rows
}

func (e *effect) commit() table.Commit {
	version, adds, removes := fmt.Sprint("version ", e.version), len(e.added) > 0, len(e.removed) > 0
	c := table.Commit{Name: version, Later: e.later, Added: e.added, Removed: e.removed}
	if e.info.Operation != "" {
		c.Name += fmt.Sprintf(" (%.50s)", e.info.Operation)
	}
	// Rows that replace a file, or that RESTORE brings back, may have been read before.
	repeats := adds && (removes || e.info.Operation == "RESTORE")
	switch p := e.info.OperationParameters; {
	case e.info.isRedo() && removes:
		c.Effect, c.Name = table.Redoes, table.RedoName(version, p[jobParameter], p[runParameter], e.info.Timestamp)
	case e.changes || repeats:
		c.Effect = table.Changes
	case !adds:
		c.Effect, c.Added = table.Compacts, e.copies
	}
	return c
}
