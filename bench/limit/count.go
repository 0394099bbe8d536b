// Package limit counts words as fast as a hand-written program for this purpose can. It is the baseline, named limit, of
// Fletch's word count benchmark. The program maps the input into memory. Each core counts ranges of whole lines in a separate table,
// whose slots contain short words directly. Then each core merges one range of the hashes from all tables and writes it
// as a CSV part.
//
// Words are defined as in strings.Fields. The rows of a part have no order.
package limit

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

// rangeBytes is how much a core takes at a time. It is small, so that all cores finish at about the same time.
const rangeBytes = 4 << 20

// Count counts the words of the file input on the given number of cores. It writes the counts to the new directory
// output, in files part-00000.csv and so on, with the columns key and value.
func Count(input, output string, cores int) (err error) {
	if err := os.Mkdir(output, 0o755); err != nil {
		return err
	}
	text, unmap, err := mapFile(input)
	if err != nil {
		return fmt.Errorf("map %s: %w", input, err)
	}
	defer func() { err = errors.Join(err, unmap()) }()
	tables := countRanges(text, cores)
	var group errgroup.Group
	for i := range tables {
		group.Go(func() error {
			part := filepath.Join(output, fmt.Sprintf("part-%05d.csv", i))
			return writePart(part, merge(text, tables, i))
		})
	}
	return group.Wait()
}

// countRanges returns a table for each core. A word may be in several tables.
func countRanges(text []byte, cores int) []*table {
	var next atomic.Int64
	tables := make([]*table, cores)
	var group sync.WaitGroup
	for i := range tables {
		group.Go(func() {
			counter := newCounter(text)
			for {
				lo := int(next.Add(rangeBytes)) - rangeBytes
				if lo >= len(text) {
					break
				}
				counter.count(lineStart(text, lo), lineStart(text, lo+rangeBytes))
			}
			tables[i] = counter.table
		})
	}
	group.Wait()
	return tables
}

// lineStart returns where the first line begins that begins at offset at or later.
func lineStart(text []byte, at int) int {
	if at == 0 {
		return 0
	}
	if at > len(text) {
		return len(text)
	}
	n := bytes.IndexByte(text[at-1:], '\n')
	if n < 0 {
		return len(text)
	}
	return at + n
}

// mapFile maps a file for reading. An empty file has nothing to map.
func mapFile(path string) (text []byte, unmap func() error, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, nil, err
	}
	if info.Size() == 0 {
		return nil, func() error { return nil }, nil
	}
	text, err = unix.Mmap(int(file.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return nil, nil, err
	}
	return text, func() error { return unix.Munmap(text) }, nil
}
