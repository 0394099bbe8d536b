//go:build spark

package tables

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// history is what Spark has recorded about a table.
type history struct {
	States []state
	Refs   map[string][][]any // the keys of the rows in each branch and tag
}

// state is a table after a change.
type state struct {
	Change   string // a method of the class Table
	Version  int64  // in Iceberg, the id of the current snapshot, or -1
	Metadata string // the name of Iceberg's metadata file
	Time     time.Time
	Type     string  // of the records, in Go
	Rows     [][]any // see canonical
}

func loadHistory(dir string) (h history, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "history.json"))
	if err == nil {
		err = json.Unmarshal(text, &h)
	}
	return h, err
}

func (s state) rollsBack() bool { return s.Change == "roll_back" }

// mayRemove reports whether the change is of a kind that can delete or update rows.
func (s state) mayRemove() bool {
	return s.rollsBack() || slices.Contains([]string{"delete", "delete_equal", "update", "merge", "overwrite", "overwrite_partitions"}, s.Change)
}
