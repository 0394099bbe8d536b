package spill

import (
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// Cursor is the cursor over a spilled run. It decodes a few rows at a time.
type Cursor struct {
	task    *exec.Task
	src     exec.Source // nil after Close
	taken   int64       // from the share
	typ     *exec.Type
	encode  exec.SortKey
	decoder *batch.RowDecoder
	batch   arrow.Record // that decoder reads
	from    int          // the first row of batch that has not been decoded

	recs  layout.Values // those that are decoded
	n, at int           // their number, and the current one
	buf   []byte        // its key
}

// NewCursor returns the cursor over src, whose keys key makes. Close closes src and gives back taken bytes, which the caller has taken.
func NewCursor(t *exec.Task, src exec.Source, typ *exec.Type, key exec.SortKey, taken int64) *Cursor {
	return &Cursor{task: t, src: src, taken: taken, typ: typ, encode: key, decoder: typ.Codec().NewDecoder()}
}

// cursorBytes is about the size of the rows that a cursor decodes at a time.
const cursorBytes = 16 << 10

// CursorRows returns how many rows of a size a cursor decodes at a time.
func CursorRows(rowBytes int64) int {
	return min(exec.VectorRows, max(cursorBytes/max(int(rowBytes), 1), 1))
}

// Next implements mergesort.Cursor.
func (c *Cursor) Next() (more bool, err error) {
	if c.at++; c.at >= c.n {
		most := CursorRows(c.typ.Codec().Size())
		if c.recs.First == nil {
			c.recs = c.typ.Make(most)
		}
		c.at = 0
		if c.n, err = c.decode(most); err != nil || c.n == 0 {
			return false, err
		}
	}
	c.buf = c.encode(c.buf[:0], c.Record())
	return true, nil
}

// Key implements mergesort.Cursor.
func (c *Cursor) Key() []byte { return c.buf }

// Record implements mergesort.Cursor.
func (c *Cursor) Record() unsafe.Pointer { return c.recs.At(c.at) }

// decode decodes the next rows of the run, at most the given number. It returns how many there are; none after the last row.
func (c *Cursor) decode(most int) (n int, err error) {
	for c.from == c.decoder.Len() {
		if more, err := c.nextBatch(); err != nil || !more {
			return 0, err
		}
	}
	n = min(most, c.decoder.Len()-c.from)
	if n < c.n { // the rest would keep the batch before in memory
		c.typ.Clear(c.recs.At(n), c.n-n)
	}
	c.decoder.Read(c.recs.First, c.from, n)
	c.from += n
	return n, nil
}

func (c *Cursor) nextBatch() (bool, error) {
	if c.src == nil {
		return false, nil
	}
	c.releaseBatch()
	rec, err := c.src.Next()
	if err == io.EOF { //nolint:errorlint // see runSource
		c.Close()
		return false, nil
	}
	if err != nil {
		return false, err
	}
	c.task.CountRun(batch.SizeOf(rec))
	c.batch, c.from = rec, 0
	return true, c.decoder.Reset(rec)
}

func (c *Cursor) releaseBatch() {
	if c.batch != nil {
		c.batch.Release()
		c.batch = nil
	}
}

// Close ignores an error of the source: everything that was wanted of it has been read.
func (c *Cursor) Close() {
	if c.src == nil {
		return
	}
	c.releaseBatch()
	c.src.Close() //nolint:errcheck // see above
	c.src = nil
	c.task.Share.Give(c.taken)
}
