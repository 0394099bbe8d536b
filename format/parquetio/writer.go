package parquetio

import (
	"fmt"
	"io"
	"sort"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/gather"
)

const (
	// groupBytes is the size of a row group in the file. Its pages are in memory or spilled until it ends.
	groupBytes = 128 << 20
	// openPagesBytes is the size of the open pages of all columns together. Each may have minPageBytes. With more columns than that
	// allows, the row group ends instead.
	openPagesBytes = 8 << 20
	minPageBytes   = 2 << 10
	// dictionariesBytes limits the memory of all dictionaries together.
	dictionariesBytes = 8 << 20
	// strideBytes is the size of the rows after which pages and row groups may end.
	strideBytes = 256 << 10
)

// createdBy is the footer's created_by field. Unless parquet-mr can parse it, Spark ignores the bounds of strings. It
// repeats the module's Version, whose package would add all sources to each job.
const createdBy = "Fletch version 1.11.0 (build release)"

// writer writes the records of one part. The file and Buffered depend only on the rows, not on their batches or on the memory.
type writer struct {
	out       *counter
	task      *exec.Task         // may be nil
	held      int64              // of its share
	stride    int64              // bytes of the rows since the last stride ended
	check     func(arrow.Record) // warns of values that other programs refuse
	arrow     string             // see arrowSchemaOf; the files of a table have none, because it has its own schema
	shred     *shredder
	rows      int64 // of the row group
	written   int64 // in earlier ones
	groups    []parquet.GroupPages
	indexes   []pageIndex
	pageBytes int // at which a page ends
}

// pageIndex is the index of a column's pages, which is written after all row groups.
type pageIndex struct {
	group, column int
	places        []parquet.PagePlace
	stats         []parquet.Statistics // nil if a page has values but no bounds
}

func newWriter(schema *arrow.Schema, timeNanos int64, out io.Writer) (*writer, error) {
	root, types, err := schemaOf(schema, timeNanos)
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	w, err := newShredder(root, encodingsOf(root, types)).writeTo(out)
	if err == nil {
		w.arrow, err = arrowSchemaOf(root, types)
	}
	return w, err
}

// writeTo begins a file with the shredder's columns.
func (s *shredder) writeTo(out io.Writer) (*writer, error) {
	w := &writer{out: &counter{out: out}, shred: s, check: func(arrow.Record) {}}
	w.pageBytes = min(max(openPagesBytes/max(len(s.columns), 1), minPageBytes), pageBytes)
	for _, c := range s.columns {
		c.reset()
	}
	return w, w.write([]byte(parquet.Magic))
}

// encodingsOf returns the encoding of each column of a result of schemaOf.
func encodingsOf(root *parquet.Node, types []arrow.DataType) (all []encode) {
	for i, n := range leavesOf(nil, root) {
		all = append(all, encodingOf(n, types[i]))
	}
	return all
}

// leavesOf adds the columns within a node.
func leavesOf(leaves []*parquet.Node, n *parquet.Node) []*parquet.Node {
	if !n.IsGroup() {
		return append(leaves, n)
	}
	for _, child := range n.Children {
		leaves = leavesOf(leaves, child)
	}
	return leaves
}

func (w *writer) write(p []byte) error {
	_, err := w.out.Write(p)
	return err
}

// Write adds the records of a batch.
func (w *writer) Write(rec arrow.Record) error {
	w.check(rec)
	sizes := gather.NewSource(rec.Schema())
	err := sizes.Reset(rec)
	for lo, end := 0, int(rec.NumRows()); lo < end && err == nil; {
		hi := lo + sort.Search(end-lo, func(n int) bool { return w.stride+sizes.RowBytes(lo, lo+n) >= strideBytes })
		w.stride += sizes.RowBytes(lo, hi)
		some := rec.NewSlice(int64(lo), int64(hi))
		err, lo = w.add(some), hi
		some.Release()
	}
	return err
}

// add adds rows of one stride.
func (w *writer) add(rec arrow.Record) error {
	if err := w.shred.record(rec); err != nil {
		err = fmt.Errorf("records %d to %d of this part: %w", w.written+w.rows+1, w.written+w.rows+rec.NumRows(), err)
		return fault.WithClass(fault.User, err)
	}
	if w.rows += rec.NumRows(); w.stride < strideBytes {
		return nil
	}
	w.stride = 0
	size, open, ended := 0, 0, 0
	for _, c := range w.shred.columns {
		if c.openBytes() >= w.pageBytes || c.entries >= w.pageBytes {
			ended += c.openBytes()
			c.endPage(w.rows)
			w.limitDictionaries()
		}
		if ended >= minSpillBytes { // columns of one type end their pages together
			if err := w.account(); err != nil {
				return err
			}
			ended = 0
		}
		size, open = size+c.size(), open+c.openBytes()
	}
	if size >= groupBytes || open >= openPagesBytes {
		if err := w.endGroup(); err != nil {
			return err
		}
	}
	return w.account()
}

// limitDictionaries closes the largest dictionary if all of them take too much memory.
func (w *writer) limitDictionaries() {
	var largest *chunkWriter
	size := 0
	for _, c := range w.shred.columns {
		if c.dict != nil {
			if size += c.dict.size(); largest == nil || c.dict.size() > largest.dict.size() {
				largest = c
			}
		}
	}
	if size > dictionariesBytes {
		largest.closeDictionary()
	}
}

// Buffered makes the writer an exec.Buffered.
func (w *writer) Buffered() (bytes int64) {
	for _, c := range w.shred.columns {
		bytes += c.fileBytes()
	}
	return bytes
}

func (w *writer) endGroup() error {
	if w.rows == 0 {
		return nil
	}
	g := parquet.GroupPages{Rows: w.rows}
	for i, c := range w.shred.columns {
		c.endPage(w.rows)
		pages, err := c.write(w.out, w.out.n)
		if err != nil {
			return err
		}
		g.Columns = append(g.Columns, pages)
		w.indexes = append(w.indexes, pageIndex{len(w.groups), i, c.places, c.pageStatistics()})
		c.reset()
	}
	w.groups = append(w.groups, g)
	w.written, w.rows = w.written+w.rows, 0
	return nil
}

// counter counts the bytes that were written.
type counter struct {
	out io.Writer
	n   int64
}

func (c *counter) Write(p []byte) (int, error) {
	n, err := c.out.Write(p)
	c.n += int64(n)
	return n, err
}

// Close writes the rest of the file.
func (w *writer) Close() error {
	if w.task != nil {
		defer w.task.Share.Give(w.held)
		w.held = 0
	}
	if err := w.endGroup(); err != nil {
		return err
	}
	for _, c := range w.shred.columns {
		c.recycle()
	}
	for _, x := range w.indexes {
		pages := &w.groups[x.group].Columns[x.column]
		if x.stats != nil {
			index := parquet.AppendColumnIndex(nil, x.stats)
			pages.ColumnIndex = parquet.Span{Start: w.out.n, Bytes: int64(len(index))}
			if err := w.write(index); err != nil {
				return err
			}
		}
		index := parquet.AppendOffsetIndex(nil, x.places)
		pages.OffsetIndex = parquet.Span{Start: w.out.n, Bytes: int64(len(index))}
		if err := w.write(index); err != nil {
			return err
		}
	}
	return w.write(parquet.AppendFooter(nil, w.shred.root, w.groups, createdBy, w.arrow))
}
