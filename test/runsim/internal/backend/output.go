package backend

import (
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

// Output is a Directory, a Table or a Database, as other programs use it.
type Output interface {
	// URL returns the name that a job uses.
	URL() string
	// Rows returns the rows that a reader sees.
	Rows() ([]oracle.Stored, error)
	// AllRows returns the notes of all rows that it stores, committed or not, in any order.
	AllRows() []oracle.Stored
	// Remove removes the output, with all that Fletch has stored in it.
	Remove()
	// Backup copies all of that, and returns a function that puts the copy in its place.
	Backup() (restore func())
}

// Tree is a directory in a volume.
type Tree struct {
	Volume Volume
	Name   string
}

// URL implements Output.
func (t Tree) URL() string { return t.Volume.URL(t.Name) }

// AllRows implements Output. On a disk, parts are staged beside their directory.
func (t Tree) AllRows() (rows []oracle.Stored) {
	for name, f := range t.Volume.Files(path.Dir(t.Name)) {
		switch {
		case !strings.Contains(name, path.Base(t.Name)):
		case strings.Contains(name, ".jsonl"):
			part, _ := decodePart(f.Content) //nolint:errcheck // a crash may have cut it off
			rows = append(rows, part...)
		case path.Ext(name) == ".parquet" && !strings.Contains(name, "/_delta_log/"):
			records, _ := decodeParquet(f.Content) //nolint:errcheck // likewise
			for _, r := range records {
				rows = append(rows, oracle.Stored{Note: r.Note})
			}
		}
	}
	return rows
}

// Remove implements Output.
func (t Tree) Remove() { t.Volume.Remove(t.Name) }

// Backup implements Output.
func (t Tree) Backup() (restore func()) {
	files := t.Volume.Files(t.Name)
	return func() {
		t.Remove()
		for _, name := range sortedKeys(files) {
			t.Volume.Put(name, files[name])
		}
	}
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
