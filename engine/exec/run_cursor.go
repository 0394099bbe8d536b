package exec

import (
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/internal/layout"
)

// runCursor is the cursor over a spilled run. It decodes a few rows at a time.
type runCursor struct {
	task    *Task
	src     Source // nil after Close
	taken   int64  // from the share
	typ     *Type
	encode  SortKey
	decoder *batch.RowDecoder
	batch   arrow.Record // that decoder reads
	from    int          // the first row of batch that has not been decoded

	recs  layout.Values // those that are decoded
	n, at int           // their number, and the current one
	buf   []byte        // its key
}

func newRunCursor(r *runs, src Source, taken int64) *runCursor {
	return &runCursor{task: r.task, src: src, taken: taken, typ: r.typ, encode: r.key, decoder: r.typ.codec.NewDecoder()}
}

// cursorBytes is about the size of the rows that a cursor decodes at a time.
const cursorBytes = 16 << 10

// cursorRows returns how many rows of a size a cursor decodes at a time.
func cursorRows(rowBytes int64) int {
	return min(vectorRows, max(cursorBytes/max(int(rowBytes), 1), 1))
}

func (c *runCursor) Next() (more bool, err error) {
	if c.at++; c.at >= c.n {
		most := cursorRows(c.typ.codec.Size())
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

func (c *runCursor) Key() []byte            { return c.buf }
func (c *runCursor) Record() unsafe.Pointer { return c.recs.At(c.at) }

// decode decodes the next rows of the run, at most the given number. It returns how many there are; none after the last row.
func (c *runCursor) decode(most int) (n int, err error) {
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

func (c *runCursor) nextBatch() (bool, error) {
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
	c.task.countRun(batch.SizeOf(rec))
	c.batch, c.from = rec, 0
	return true, c.decoder.Reset(rec)
}

func (c *runCursor) releaseBatch() {
	if c.batch != nil {
		c.batch.Release()
		c.batch = nil
	}
}

// Close ignores an error of the source: everything that was wanted of it has been read.
func (c *runCursor) Close() {
	if c.src == nil {
		return
	}
	c.releaseBatch()
	c.src.Close() //nolint:errcheck // see above
	c.src = nil
	c.task.Share.Give(c.taken)
}
