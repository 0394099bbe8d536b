package backend

import (
	"maps"
	"slices"
	"strings"

	"fletch/test/runsim/internal/oracle"
)

// Output is a Directory, a Table or a Database, as other programs use it.
type Output interface {
	// URL returns the name that a job uses.
	URL() string
	// Rows returns the rows that a reader sees.
	Rows() ([]oracle.Row, error)
	// Move gives the output, with all that Fletch has stored in it, another address.
	Move(name string)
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
func (t *Tree) URL() string { return t.Volume.URL(t.Name) }

// Move implements Output.
func (t *Tree) Move(name string) {
	files := t.Volume.Files(t.Name)
	t.Remove()
	for _, old := range sortedKeys(files) {
		t.Volume.Put(name+strings.TrimPrefix(old, t.Name), files[old])
	}
	t.Name = name
}

// Remove implements Output.
func (t *Tree) Remove() { t.Volume.Remove(t.Name) }

// Backup implements Output.
func (t *Tree) Backup() (restore func()) {
	files := t.Volume.Files(t.Name)
	return func() {
		t.Remove()
		for _, name := range sortedKeys(files) {
			t.Volume.Put(name, files[name])
		}
	}
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
