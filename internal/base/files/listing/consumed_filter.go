package listing

import (
	"cmp"
	"slices"
	"time"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
)

// ConsumedFilter lets a listing drop the files that all outputs have consumed as it finds them, so that they take no memory. Files that have
// changed since are kept.
type ConsumedFilter struct {
	list   *consumed.List // of the first output
	others []*consumed.List
	seen   []uint8 // a bit for each position in the list, because a listing may find a file twice
	Count  int     // of these bits
	hits   int     // see dropped
	Err    error   // from reading the list; the listing's result is void then
}

// NewConsumedFilter returns a filter for the lists of a job's outputs, of which there is at least one.
func NewConsumedFilter(lists []*consumed.List) *ConsumedFilter {
	return &ConsumedFilter{list: lists[0], others: lists[1:], seen: make([]uint8, lists[0].Len()/8+1)}
}

// KeepAll returns a filter that drops nothing. Like any filter, it allows an input without files.
func KeepAll() *ConsumedFilter { return NewConsumedFilter([]*consumed.List{{}}) }

// drops reports whether the listing leaves out a file. A nil filter drops none.
func (c *ConsumedFilter) drops(f *File) bool {
	if c == nil {
		return false
	}
	q := []consumed.Query{{Entry: f.Entry()}}
	c.findAll(q)
	return q[0].Same
}

// dropped returns a number that rises whenever a file is dropped.
func (c *ConsumedFilter) dropped() int {
	if c == nil {
		return 0
	}
	return c.hits
}

// findAll answers queries, and counts the files that are consumed.
func (c *ConsumedFilter) findAll(queries []consumed.Query) {
	c.Err = cmp.Or(c.Err, c.list.FindAll(queries))
	for _, list := range c.others {
		again := slices.Clone(queries)
		for i := range again {
			again[i].Index, again[i].Same = i, false
		}
		c.Err = cmp.Or(c.Err, list.FindAll(again))
		for _, q := range again {
			queries[q.Index].Same = queries[q.Index].Same && q.Same
		}
	}
	for _, q := range queries {
		if q.Same {
			c.hits++
		}
		if q.Same && c.seen[q.Position/8]&(1<<(q.Position%8)) == 0 {
			c.seen[q.Position/8] |= 1 << (q.Position % 8)
			c.Count++
		}
	}
}

// Entry identifies a file by what a listing says about it, and in the same way on every machine. Lists keep the result for years, so it
// does not depend on the text of a stamp.
func (f *File) Entry() consumed.Entry {
	if f.target == "" {
		return consumed.EntryOf(f.Name, f.Size, []byte(f.content))
	}
	return ledger.EntryOnDisk(f.target, f.Size, f.modified())
}

// Input describes a file for a ledger.
func (f *File) Input() ledger.Input {
	if f.target == "" {
		return ledger.Object(f.Name, f.Size, f.content)
	}
	return ledger.FileOnDisk(f.target, f.Size, f.modified())
}

func (f *File) modified() time.Time { return time.Unix(f.stamp.Written, f.stamp.Nanos) }
