package storage

import (
	"cmp"
	"encoding/binary"

	"fletch/storage/internal/consumed"
)

// consumedFilter lets a listing drop the files that an output has consumed as it finds them, so that they take no memory. Files that have
// changed since are kept.
type consumedFilter struct {
	list  *consumed.List
	seen  []bool // by position in the list, because a listing may find a file twice
	count int    // of the files that it has dropped
	err   error  // from reading the list; the listing's result is void then
}

func newConsumedFilter(list *consumed.List) *consumedFilter {
	return &consumedFilter{list: list, seen: make([]bool, list.Len())}
}

// drops reports whether the listing leaves out a file. A nil filter drops none.
func (c *consumedFilter) drops(f *file) bool {
	if c == nil {
		return false
	}
	position, same, err := c.list.Find(f.entry())
	if c.err = cmp.Or(c.err, err); same && !c.seen[position] {
		c.seen[position] = true
		c.count++
	}
	return same
}

// entry identifies a file by what a listing says about it, and in the same way on every machine. Lists keep the result for years, so it
// does not depend on the text of a stamp.
func (f *file) entry() consumed.Entry {
	if f.target == "" {
		return consumed.EntryOf(f.Name, f.Size, []byte(f.content))
	}
	var written [16]byte
	binary.BigEndian.PutUint64(written[:], uint64(f.stamp.written))
	binary.BigEndian.PutUint64(written[8:], uint64(f.stamp.nanos))
	return consumed.EntryOf(f.target, f.Size, written[:])
}
