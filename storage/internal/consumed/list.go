package consumed

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"slices"
	"sort"
	"sync"

	"fletch/storage/internal/manifest"
)

// blockEntries is how many entries a lookup reads. Each block costs the memory of one entry.
const blockEntries = 64

// List looks up files in a list. Several goroutines may use it at once. The zero value is an empty list.
type List struct {
	file   io.ReaderAt
	length int64   // in entries
	firsts []Entry // of each block
}

var blocks = sync.Pool{New: func() any { return new([blockEntries * entryBytes]byte) }}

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

// Len returns the number of files in the list.
func (l *List) Len() int64 { return l.length }

// Find returns the position of a file in the list, or -1, and whether the list has this version of it.
func (l *List) Find(e Entry) (position int64, same bool, err error) {
	n, isFirst := slices.BinarySearchFunc(l.firsts, e, compare)
	if !isFirst {
		n--
	}
	if n < 0 {
		return -1, false, nil
	}
	first := int64(n) * blockEntries
	room := blocks.Get().(*[blockEntries * entryBytes]byte)
	defer blocks.Put(room)
	block := room[:min(blockEntries, l.length-first)*entryBytes]
	if read, err := l.file.ReadAt(block, int64(len(header))+first*entryBytes); read < len(block) {
		return -1, false, fmt.Errorf("read the list of consumed files: %w", err)
	}
	i, found := sort.Find(len(block)/entryBytes, func(i int) int { return bytes.Compare(e[:keyBytes], block[i*entryBytes:][:keyBytes]) })
	if !found {
		return -1, false, nil
	}
	return first + int64(i), Entry(block[i*entryBytes:]) == e, nil
}
