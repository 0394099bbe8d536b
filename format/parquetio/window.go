package parquetio

import (
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/fault"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/gather"
)

// window is the rows from which a batch is made. Each condition reads its columns and drops rows. Then the other columns are read, and
// only the rows that are left are looked up in dictionaries and converted.
type window struct {
	first   int64          // in the row group
	n       int            // it shrinks if the rows of a column are long
	rows    []uint32       // those that have matched so far
	batches []*columnBatch // by column; nil until it is needed
}

// batchRows returns how many rows fit into the next batch, if they are like the last ones.
func (r *reader) batchRows() int {
	r.limit, r.rowBytes = r.memory.share()/8, 0
	if r.crowded { // each batch has to read pages again, so there should be few
		r.limit *= 2
	}
	widest := 1
	for _, c := range r.columns {
		r.rowBytes, widest = r.rowBytes+c.rowBytes, max(widest, c.rowBytes)
	}
	return min(r.limit/r.rowBytes+1, batchBytes/2/widest+1, batchRows)
}

// batch reads the next rows. It returns nil if none of them matches.
func (r *reader) batch() (rec arrow.Record, err error) {
	if r.groups[0].bounds != nil {
		return r.summary()
	}
	run := &r.runs[0]
	w := &window{first: run.from, n: int(min(run.to-run.from, int64(r.batchRows()))), batches: make([]*columnBatch, len(r.columns))}
	if len(r.all) < w.n {
		r.all, r.selection = ascending(make([]uint32, w.n)), make([]uint32, w.n)
	}
	if w.rows = r.all[:w.n]; r.deleted != nil {
		w.rows = r.deleted.Live(r.selection[:0], r.groups[0].first+run.from, w.n)
	} else if len(r.open) > 0 {
		w.rows = append(r.selection[:0], w.rows...)
	}
	for _, f := range r.open {
		if len(w.rows) == 0 {
			break
		}
		if optional, ok := f.(interface{ idle() bool }); ok && optional.idle() {
			continue
		}
		if err := r.fill(w, f.reads()...); err != nil {
			return nil, err
		}
		if err := r.match(w, f); err != nil {
			return nil, err
		}
	}
	r.matched(len(w.rows))
	for i := 0; i < r.table.needed && len(w.rows) > 0; i++ {
		if err := r.fill(w, i); err != nil {
			return nil, err
		}
	}
	r.keyTests.count(w.n)
	if err := r.rejectFailed(w); err != nil {
		return nil, err
	}
	r.last = batchPlace{path: r.file.in.Path, row: r.groups[0].first + run.from, kept: w.rows}
	if run.from += int64(w.n); run.from == run.to {
		r.runs = r.runs[1:]
	}
	if err := r.finish(w); err != nil || len(w.rows) == 0 {
		return nil, err
	}
	return r.assemble(w.batches, len(w.rows))
}

// fill reads columns from the first to the last row that has matched. So pages without such rows are not decompressed.
func (r *reader) fill(w *window, columns ...int) error {
	for _, i := range columns {
		if w.batches[i] != nil {
			continue
		}
		first, n := w.rows[0], int(w.rows[len(w.rows)-1]-w.rows[0])+1
		r.active, r.recent = r.columns[i], i
		p, err := r.readColumn(r.active, w.first+int64(first), n)
		if r.active = nil; err != nil {
			return err
		}
		w.batches[i], p.offset = p, first
		if p.rows < n {
			w.n = int(first) + p.rows
			end, _ := slices.BinarySearch(w.rows, uint32(w.n))
			w.rows = w.rows[:end]
		}
	}
	return nil
}

// finish converts the rows of a window that match. The columns keep what they have read of later rows.
func (r *reader) finish(w *window) error {
	size := 0
	for i, p := range w.batches {
		if p != nil {
			size, r.held = size+p.rows*r.columns[i].rowBytes, r.held+p.held
		}
	}
	if more := size - r.held; more > 0 {
		if err := r.memory.takeFor(&r.held, more, "to decode records"); err != nil {
			return err
		}
	}
	for i, p := range w.batches {
		if p == nil {
			continue
		}
		c := r.table.columns[i]
		if r.columns[i].ahead = p.from(w.first + int64(w.n)); i < r.table.needed && len(w.rows) > 0 {
			w.batches[i] = p.finish(w.rows, c, c.text && r.dictionaries, r.limit/4/len(r.columns))
		}
		p.release(r.columns[i].ahead == nil)
	}
	return nil
}

// readColumn reads n rows of a column from the given one on, or fewer if they are long. There may be more if they were read earlier.
func (r *reader) readColumn(c *column, row int64, n int) (*columnBatch, error) {
	if !hasPages(c.node) {
		p := c.newColumnBatch(n)
		p.first, p.rows = row, n
		c.constant.add(p, n, nil, nil)
		return p, nil
	}
	if c.ahead != nil && c.ahead.first < row {
		c.ahead = c.ahead.from(row)
	}
	p := c.ahead
	if c.used = true; p != nil && (p.rows >= n || p.viewed()) {
		return p, nil
	}
	if c.stream.held == 0 {
		if c.at < c.len {
			r.warn(slowWarning)
		}
		if err := c.in(c.resume(c.leaf)); err != nil {
			return nil, err
		}
	}
	most := min(max(r.limit/r.rowBytes*c.rowBytes*3/2, minColumnBytes), batchBytes) // its part of the batch, and half as much again
	if p == nil {
		if err := c.in(c.skipTo(row, most)); err != nil {
			return nil, err
		}
		p = c.newColumnBatch(n)
	}
	if err := c.in(c.read(p, n-p.rows, most)); err != nil {
		return nil, err
	}
	if p.rows == 0 {
		return nil, c.in(errCut)
	}
	c.ahead, c.rowBytes = p, max(p.size(), p.Len()*c.valueBytes+p.textBytes, p.entries*elementBytes*int(min(c.node.MaxRep, 1)))/p.rows+1
	return p, nil
}

const slowWarning = "parquetio.Read has read some pages several times, because a task's memory does not hold a page of each column: " +
	"if that is slow, give more with --memory, or read fewer columns"

// assemble makes a batch of n rows. It leaves out those that are quarantined.
func (r *reader) assemble(batches []*columnBatch, n int) (arrow.Record, error) {
	take := func(bytes int) error { return r.memory.takeFor(&r.held, bytes, "to decode records") }
	a := &assembler{batches: batches, take: take}
	arrays := make([]arrow.Array, len(r.table.fields))
	for i, f := range r.table.fields {
		data := a.fieldOf(f, slots{}, n)
		arrays[i] = array.MakeFromData(data)
		data.Release()
	}
	if a.err != nil {
		return nil, a.err
	}
	if a.uneven {
		return nil, errUneven
	}
	schema, fields := r.schema, r.schema.Fields()
	for i, f := range r.table.fields {
		if arrays[i].DataType() == codedStrings && len(a.wrong) > 0 { // gather takes no dictionary arrays
			batches[f.of].expand()
			arrays[i] = array.MakeFromData(a.fieldOf(f, slots{}, n))
		} else if arrays[i].DataType() == codedStrings {
			fields[i].Type, schema = codedStrings, nil
		}
	}
	if schema == nil {
		schema = arrow.NewSchema(fields, nil)
	}
	rec := array.NewRecord(schema, arrays, int64(n))
	for _, column := range arrays {
		column.Release()
	}
	if len(a.wrong) == 0 {
		return rec, nil
	}
	var good, kept []uint32
	bad := firstPerRow(a.wrong)
	for i, row := range r.last.kept {
		if len(bad) == 0 || bad[0].row != i {
			good, kept = append(good, uint32(i)), append(kept, row)
		} else if err := r.quarantine(r.last.row+int64(row), bad[0].why); err != nil {
			return nil, err
		} else {
			bad = bad[1:]
		}
	}
	r.last.kept = kept
	return gather.Rows(rec, good)
}

var errUneven = parquet.Damagef("the columns of a list differ in its length: the file is damaged")

// rejectFailed quarantines the rows on which the function of a condition has failed. Those beyond the window's end are tested again.
func (r *reader) rejectFailed(w *window) error {
	failed := firstPerRow(r.table.failed)
	r.table.failed = nil
	for _, f := range failed {
		if f.row >= w.n {
			break
		}
		if i, matches := slices.BinarySearch(w.rows, uint32(f.row)); matches { // by another alternative
			w.rows = slices.Delete(w.rows, i, i+1)
		}
		if err := r.quarantine(r.groups[0].first+w.first+int64(f.row), f.why); err != nil {
			return err
		}
	}
	return nil
}

// quarantine returns an error if a row of the file can't be quarantined.
func (r *reader) quarantine(row int64, reason string) error {
	why := errors.New(reason)
	quarantined, err := r.reject(r.file.in.Path, row, nil, why)
	if quarantined || err != nil {
		return err
	}
	return fault.WithClass(fault.User, fmt.Errorf("row %d: %w (--max-failed-records quarantines such records)", row+1, why))
}
