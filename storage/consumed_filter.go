package storage

import (
	"cmp"
	"slices"
	"time"

	"fletch/internal/files/consumed"
	"fletch/internal/files/ledger"
)

// consumedFilter lets a listing drop the files that all outputs have consumed as it finds them, so that they take no memory. Files that have
// changed since are kept.
type consumedFilter struct {
	list   *consumed.List // of the first output
	others []*consumed.List
	// adoptAll drops all files, and keeps only their entries, and the names of the first ones.
	adoptAll bool
	adopted  []consumed.Entry
	named    []ledger.Input
	seen     []uint8 // a bit for each position in the list, because a listing may find a file twice
	count    int     // of these bits
	hits     int     // see dropped
	err      error   // from reading the list; the listing's result is void then
}

// maxAdoptedNames bounds the memory for adopting all files.
const maxAdoptedNames = 100_000

func newConsumedFilter(lists []*consumed.List, adoptAll bool) *consumedFilter {
	return &consumedFilter{list: lists[0], others: lists[1:], adoptAll: adoptAll, seen: make([]uint8, lists[0].Len()/8+1)}
}

// keepAll returns a filter that drops nothing. Like any filter, it allows an input without files.
func keepAll() *consumedFilter { return newConsumedFilter([]*consumed.List{{}}, false) }

// drops reports whether the listing leaves out a file of the input. A nil filter drops none.
func (c *consumedFilter) drops(f *file) bool {
	if c != nil && c.adoptAll {
		c.hits++
		c.adopted = append(c.adopted, f.entry())
		if len(c.named) < maxAdoptedNames {
			c.named = append(c.named, f.input())
		}
		return true
	}
	return c != nil && c.has(f)
}

// dropped returns a number that rises whenever a file is dropped.
func (c *consumedFilter) dropped() int {
	if c == nil {
		return 0
	}
	return c.hits
}

// has is drops for a file that may turn out not to be part of the input, so it adopts none.
func (c *consumedFilter) has(f *file) bool {
	q := []consumed.Query{{Entry: f.entry()}}
	c.findAll(q)
	return q[0].Same
}

// findAll answers queries, and counts the files that are consumed.
func (c *consumedFilter) findAll(queries []consumed.Query) {
	c.err = cmp.Or(c.err, c.list.FindAll(queries))
	for _, list := range c.others {
		again := slices.Clone(queries)
		for i := range again {
			again[i].Index, again[i].Same = i, false
		}
		c.err = cmp.Or(c.err, list.FindAll(again))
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
			c.count++
		}
	}
}

// entry identifies a file by what a listing says about it, and in the same way on every machine. Lists keep the result for years, so it
// does not depend on the text of a stamp.
func (f *file) entry() consumed.Entry {
	if f.target == "" {
		return consumed.EntryOf(f.Name, f.Size, []byte(f.content))
	}
	return ledger.EntryOnDisk(f.target, f.Size, f.modified())
}

// input describes a file for a ledger.
func (f *file) input() ledger.Input {
	if f.target == "" {
		return ledger.Object(f.Name, f.Size, f.content)
	}
	return ledger.FileOnDisk(f.target, f.Size, f.modified())
}

func (f *file) modified() time.Time { return time.Unix(f.stamp.written, f.stamp.nanos) }
