package consumed

import (
	"fmt"
	"io"
	"math"
	"slices"
	"sort"

	"fletch/internal/base/files/manifest"
)

const (
	// blockEntries is how many entries a single lookup reads. Each block costs the memory of one entry.
	blockEntries = 64
	// readBlocks is the most blocks that are read at once.
	readBlocks = 32
)

// List looks up files in a list. Only one goroutine may use it at a time. The zero value is an empty list.
type List struct {
	file   io.ReaderAt
	length int64   // in entries
	firsts []Entry // of each block
	space  Space
	salts  map[Salt]bool // that match; if it is nil, only zero does
	room   []byte        // for the blocks that are read at once
}

// Open verifies and indexes a list. The file must stay open while the List is used.
func Open(file io.ReaderAt, d *manifest.Consumed) (*List, error) {
	l := &List{file: file}
	err := scan(io.NewSectionReader(file, 0, math.MaxInt64), d, func(e Entry) error {
		if l.length%blockEntries == 0 {
			l.firsts = append(l.firsts, e)
		}
		l.length++
		return nil
	})
	if err != nil {
		return nil, err
	}
	return l, nil
}

// In returns a view of the list that looks in another space, and in which a file matches with any of some salts.
func (l *List) In(s Space, salts map[Salt]bool) *List {
	return &List{file: l.file, length: l.length, firsts: l.firsts, space: s, salts: salts}
}

// Len returns the number of entries in all spaces.
func (l *List) Len() int64 { return l.length }

// Batch returns how many files FindAll should get at once. With one for each block, it reads the list in long runs.
func (l *List) Batch() int { return min(max(len(l.firsts), 1000), 1<<16) }

// Query asks for a file.
type Query struct {
	Entry Entry
	Index int // for the caller, because FindAll sorts the queries
	// Position is that of the file in the list, or -1. Same says that the list has this version of it.
	Position int64
	Same     bool
	Value    uint32 // that the list has
}

// Found reports whether the list has the file, in any version.
func (q Query) Found() bool { return q.Position >= 0 }

// Salt returns the salt with which the list has the file, provided that the version is the same.
func (q Query) Salt() Salt { return Salt(q.Value ^ q.Entry.Value()) }

// Find looks up one file.
func (l *List) Find(e Entry) (position int64, same bool, err error) {
	q := []Query{{Entry: e}}
	err = l.FindAll(q)
	return q[0].Position, q[0].Same, err
}

// FindAll answers queries. Those for neighbouring blocks share a read.
func (l *List) FindAll(queries []Query) error {
	l.translate(queries)
	defer l.translate(queries)
	slices.SortFunc(queries, func(a, b Query) int { return compare(a.Entry, b.Entry) })
	if l.length == 0 {
		for i := range queries {
			queries[i].Position = -1
		}
		return nil
	}
	for len(queries) > 0 {
		first, n := l.blockOf(queries[0].Entry), 1
		for end := first + readBlocks; n < len(queries) && (end >= len(l.firsts) || compare(queries[n].Entry, l.firsts[end]) < 0); {
			n++
		}
		if err := l.answer(queries[:n], int64(first)*blockEntries, int64(l.blockOf(queries[n-1].Entry)+1)*blockEntries); err != nil {
			return err
		}
		queries = queries[n:]
	}
	return nil
}

func (l *List) translate(queries []Query) {
	for i := 0; i < len(queries) && l.space != (Space{}); i++ {
		queries[i].Entry = l.space.Translate(queries[i].Entry)
	}
}

// blockOf returns the block that has a key if any has.
func (l *List) blockOf(e Entry) int {
	n, isFirst := slices.BinarySearchFunc(l.firsts, e, compare)
	if isFirst {
		return n
	}
	return max(n-1, 0)
}

// answer looks for files between two positions.
func (l *List) answer(queries []Query, from, to int64) error {
	size := int(min(to, l.length)-from) * entryBytes
	l.room = slices.Grow(l.room[:0], size)
	text := l.room[:size]
	if n, err := l.file.ReadAt(text, int64(len(header))+from*entryBytes); n < len(text) {
		return fmt.Errorf("read the list of consumed files: %w", err)
	}
	for k := range queries {
		q := &queries[k]
		i, found := sort.Find(len(text)/entryBytes, func(i int) int { return compare(q.Entry, Entry(text[i*entryBytes:])) })
		if q.Position = -1; found {
			q.Position, q.Value = from+int64(i), Entry(text[i*entryBytes:]).Value()
			q.Same = l.salts[q.Salt()] || l.salts == nil && q.Salt() == 0
		}
	}
	return nil
}
