package parquetio

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
)

// column reads one column of a row group, from front to back.
type column struct {
	*leaf
	pages
	// constant is set if the file lacks the column. If it has a host, leaf is that of the host, of which only the levels are read.
	constant *constantColumn

	rows int64 // of the row group
	row  int64 // the next one to begin
	left int64 // entries after those that were read or skipped; unknown after a jump
	// index has the places of the pages once a jump has needed them.
	index     []parquet.PagePlace
	unindexed bool // the chunk has no usable index
	jumped    bool

	ahead      *columnBatch // the rows that were read and are not over yet; they end before row
	valueBytes int          // the size of a value, stored or converted, apart from stored strings
	rowBytes   int          // the average size of a row in the last batch; at first a guess
	used       bool         // rows were read in the last row group that was begun
}

func newColumn(s *leaf, d *parquet.Decompressor, used bool) *column {
	size := max(s.codec.Width, s.node.Width()) * one(s.as != nil)
	if s.codec.Width == 0 && s.codec.Convert != nil { // text of a decimal or a UUID
		size = 3*size + int(max(s.node.Logical.Scale, 0))
	}
	c := &column{leaf: s, decompressor: d, valueBytes: size, used: used, rowBytes: cmp.Or(size, 16)}
	if k := s.node.Constant; k != nil {
		if c.constant, c.rowBytes = newConstantColumn(s.node), c.rowBytes+len(k.Value); k.Host != nil {
			c.leaf = &leaf{node: k.Host, path: s.path}
		}
	}
	return c
}

// open begins a row group, which is read up to a row.
func (c *column) open(f *file, chunk *parquet.Chunk, rows, to int64, readBytes int) error {
	c.ahead, c.used = nil, false
	if err := chunk.Codec.Check(); err != nil {
		return err
	}
	c.chunk, c.rows, c.row, c.left = chunk, rows, 0, chunk.Values
	c.index, c.unindexed, c.jumped = nil, chunk.OffsetIndex.Bytes == 0, false
	c.stream.open(f, chunk, float64(to)/float64(rows), readBytes)
	return nil
}

// newColumnBatch returns an empty columnBatch for the next n rows.
func (c *column) newColumnBatch(n int) *columnBatch {
	node := c.node
	if c.constant != nil {
		node = c.constant.node
	}
	return &columnBatch{Values: flat.NewValues(node.Width()), first: c.row, room: n, most: node.MaxDef}
}

// read adds up to n rows to p. It stops earlier, but after a row, if there are more than most bytes of strings, or elements of lists that
// may take as much.
func (c *column) read(p *columnBatch, n, most int) error {
	mostEntries := most / elementBytes
	for {
		if c.at == c.len {
			if n == 0 && c.node.MaxRep == 0 || c.over() {
				return nil
			}
			if _, err := c.next(c.leaf, 0); err != nil {
				return err
			}
			continue
		}
		want, rows := c.entriesOf(n, mostEntries)
		got, err := c.take(p, want, most)
		if err != nil {
			return err
		}
		if got < want && c.rep != nil { // some of the rows have not begun
			rows = count(c.rep[c.at-got:c.at], 0)
		} else if got < want {
			rows = got
		}
		c.row += int64(rows)
		p.rows += rows
		n -= rows
		isFull := got < want || len(p.Bytes) > most || c.rep != nil && p.entries >= mostEntries
		if isFull || p.viewed() || c.rep == nil && p.hasLargeValues() {
			n = 0 // what is left of the last row belongs to it
			if most, err = c.more(p); err != nil {
				return err
			}
		}
		if n == 0 && (c.rep == nil || c.at < c.len && c.rep[c.at] == 0) {
			return nil
		}
	}
}

// more takes memory for further strings of a list, and returns how long all may then be.
func (c *column) more(p *columnBatch) (most int, err error) {
	if c.rep == nil {
		return 0, nil
	}
	size := min(max(p.size(), minColumnBytes), 4<<20)
	if len(p.Bytes) > math.MaxInt32/2 {
		return 0, errors.New("the strings of a list are longer than 1 GiB: write the file with shorter lists")
	}
	p.held += size
	return len(p.Bytes) + size, c.stream.file.memory.take(size, "to read lists")
}

// over reports whether all pages were read.
func (c *column) over() bool {
	if c.jumped {
		last := c.index[len(c.index)-1]
		return c.stream.pos >= last.Start+last.Bytes
	}
	return c.left <= 0
}

// entriesOf returns how many entries of the page belong to a row that has begun and to the next n rows, and how many of these begin in it.
// No row of a list begins after most entries.
func (c *column) entriesOf(n, most int) (entries, rows int) {
	if c.rep == nil {
		rows = min(n, c.len-c.at)
		return rows, rows
	}
	const step = 256 // levels that are counted at once
	rep := c.rep[c.at:]
	for ; entries+step <= min(len(rep), most); entries += step {
		begun := count(rep[entries:entries+step], 0)
		if rows+begun > n {
			break
		}
		rows += begun
	}
	for ; entries < len(rep); entries++ {
		if rep[entries] == 0 {
			if rows == n || entries >= most {
				return entries, rows
			}
			rows++
		}
	}
	return entries, rows
}

// take adds n entries of the page to p, or fewer if there are more than most bytes of strings.
func (c *column) take(p *columnBatch, n, most int) (int, error) {
	if c.rep != nil { // few bytes of a page may stand for any number of elements
		if err := c.stream.file.memory.takeFor(&p.held, n*(c.valueBytes+4+2), "to read lists"); err != nil {
			return 0, err
		}
	}
	var def []uint8
	present := n
	if c.def != nil {
		def = c.def[c.at : c.at+n]
		present = count(def, c.node.MaxDef)
	}
	got, err := c.valuesOf(p, present, most)
	if err != nil {
		return 0, err
	}
	if got < present {
		n = got
		if def != nil {
			n = entriesWith(def, c.node.MaxDef, got)
			def = def[:n]
		}
	}
	var rep []uint8
	if c.rep != nil {
		rep = c.rep[c.at : c.at+n]
	}
	if c.constant != nil {
		c.constant.add(p, n, def, rep)
	} else {
		p.addLevels(def, n)
		p.rep, p.entries = append(p.rep, rep...), p.entries+n
	}
	c.at += n
	c.left -= int64(n)
	return n, nil
}

// entriesWith returns the length of the shortest beginning of the levels that has one of them n times.
func entriesWith(levels []uint8, level uint8, n int) int {
	for i, l := range levels {
		if n == 0 {
			return i
		}
		if l == level {
			n--
		}
	}
	return len(levels)
}

// valuesOf adds the next n values of the page to p, or their dictionary indices if all of its values can be indices.
func (c *column) valuesOf(p *columnBatch, n, most int) (done int, err error) {
	if c.as == nil || n == 0 {
		return n, nil
	}
	if page, ok := c.values.(*parquet.Views); ok && p.Len() == 0 {
		return p.view(page, n, most)
	}
	indices, coded := c.values.(*parquet.Entries)
	coded = coded && c.rep == nil
	switch {
	case p.Len() == 0 && coded:
		p.Values, p.dict = borrowValues(4, p.room), c.dict
	case p.Len() == 0:
		p.Values, p.dict = borrowValues(c.node.Width(), p.room), nil
	case !coded || p.dict != c.dict:
		p.expand()
	}
	if p.dict == nil {
		return c.values.Decode(p.Values, n, most)
	}
	if p.dict.longest > shortEntryBytes {
		done, bytes, err := indices.IndicesWithin(flat.Extend[uint32](p.Values, n), most-p.textBytes)
		p.Fixed, p.textBytes = p.Fixed[:len(p.Fixed)-4*(n-done)], p.textBytes+bytes
		return done, err
	}
	if p.dict.longest > 0 {
		n = min(n, max(most/p.dict.longest+1-p.Len(), 0))
	}
	p.textBytes += n * p.dict.longest
	return n, indices.Indices(flat.Extend[uint32](p.Values, n))
}

// skipTo leaves out the rows before the given one.
func (c *column) skipTo(row int64, most int) error {
	if err := c.jump(row); err != nil {
		return err
	}
	for c.row < row {
		if c.at == c.len {
			skipped, err := c.next(c.leaf, row-c.row)
			if err != nil {
				return err
			}
			c.row += skipped.rows
			c.left -= skipped.entries
			if f := c.stream.file; f.ahead != nil { // the way to a row may be longer than the window
				f.refill()
			}
			continue
		}
		if err := c.skipInPage(int(min(row-c.row, int64(c.len))), most); err != nil {
			return err
		}
	}
	return nil
}

// skipInPage leaves out up to n of the rows that begin in the page.
func (c *column) skipInPage(n, most int) error {
	entries, rows := c.entriesOf(n, c.len)
	mayGoOn := c.rep != nil && c.at+entries == c.len // the last row, in the next page
	if mayGoOn {
		entries, rows = max(bytes.LastIndexByte(c.rep[c.at:], 0), 0), max(rows-1, 0)
	}
	c.row, c.left = c.row+int64(rows), c.left-int64(entries)
	if err := c.skip(c.leaf, entries); err != nil || !mayGoOn {
		return err
	}
	p := c.newColumnBatch(1)
	if err := c.read(p, 1, most); err != nil {
		return err
	}
	c.stream.file.memory.drop(p.held)
	p.release(true)
	return nil
}

// jump goes to the page that has a row, if the file has an index of the pages and some are between.
func (c *column) jump(row int64) error {
	if row-c.row < batchRows || c.unindexed {
		return nil
	}
	if c.index == nil {
		index, err := c.stream.file.pagePlaces(c.chunk, c.rows)
		if c.unindexed = index == nil; c.unindexed {
			return err
		}
		c.index = index
	}
	if c.dictAt == 0 && c.row == 0 && c.len == 0 && c.index[0].Start > c.chunk.Start {
		if err := c.leading(c.leaf, c.index[0].Start, row); err != nil {
			return err
		}
	}
	to := pageOf(c.index, row)
	if to.Row <= c.row || to.Start < c.stream.pos {
		return nil
	}
	c.row, c.at, c.jumped = to.Row, c.len, true
	return c.stream.seek(to.Start)
}

// count returns how many levels are the given one.
func count(levels []uint8, level uint8) int { return bytes.Count(levels, []byte{level}) }

// in adds the column's name to an error.
func (c *column) in(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("column %q: %w", c.path, err)
}
