package parquetio

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/batch/gather"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/format/internal/dirs"
	"fletch/format/internal/parquet"
)

const (
	// batchRows is how many rows a batch has at most, and batchBytes how long the strings of one of its columns are before it ends.
	batchRows  = 16 << 10
	batchBytes = 1 << 20
	// minColumnBytes replaces batchBytes if the memory is very small.
	minColumnBytes = 1 << 10
	// elementBytes is what an element of a list counts towards these limits.
	elementBytes = 8
	// aheadBytes is how much is read ahead of all columns together, in pieces of minPiece to maxPiece. In little memory they may be as small
	// as tinyPiece.
	aheadBytes = 16 << 20
	tinyPiece  = 2 << 10
	minPiece   = 64 << 10
	maxPiece   = 1 << 20
)

// reader returns the records of a split.
type reader struct {
	*taskEnv
	records *arrow.Schema // the columns that Next returns
	options *options
	files   []plan.FileRange // after the current one
	sample  *sampler
	names   *seenNames // nil without the option Partial

	file         *file         // nil: the next one has to be opened
	schema       *arrow.Schema // of records, those that the file has
	dirColumns   *dirs.Columns // the others; nil if there are none
	table        *table
	filters      []*filter
	columns      []*column
	decompressor parquet.Decompressor
	group        int    // the current row group
	first        int64  // its first row in the file
	runs         []rows // what is left of it
	read         int64  // bytes of earlier files

	active   *column // that is being read; it can't be suspended
	recent   int     // its index in columns
	crowded  bool    // a column had to be suspended
	rowBytes int     // the sum of the columns' rowBytes when the batch began
	limit    int     // of the batch's size

	last batchPlace
	held int // for the last batch
}

// batchPlace is where the rows of a batch are.
type batchPlace struct {
	path string
	row  int64    // the first one, in the file
	kept []uint32 // which ones of those that follow; nil: all
}

func newReader(a *taskEnv, schema *arrow.Schema, o *options, split plan.Split) *reader {
	r := &reader{taskEnv: a, records: schema, options: o, files: split.Files, sample: newSampler(split)}
	a.memory.reclaim = r.suspendColumn
	if o.partial && a.warnIfAll != nil {
		r.names = newNames(schema, o.conditions)
	}
	return r
}

// Next returns the next batch.
func (r *reader) Next() (arrow.Record, error) {
	for {
		r.memory.drop(r.held)
		r.held = 0
		more, err := r.advance()
		if err != nil || !more {
			return nil, cmp.Or(err, io.EOF)
		}
		rec, err := r.batch()
		if err != nil {
			return nil, r.file.wrong(err)
		}
		if r.dirColumns != nil {
			rec = r.dirColumns.Complete(rec)
		}
		if rec.NumRows() > 0 {
			return rec, nil
		}
		rec.Release()
	}
}

// advance goes to the next row that is to be read. It returns false if there is none.
func (r *reader) advance() (bool, error) {
	for len(r.runs) == 0 {
		if r.file == nil {
			if len(r.files) == 0 {
				if r.names != nil {
					r.names.fields.Report(r.warnIfAll, r.names.records, "")
				}
				return false, nil
			}
			if err := r.openNext(); err != nil {
				return false, err
			}
			if r.file == nil {
				continue
			}
		} else {
			r.first += r.file.footer.Groups[r.group].Rows
			r.group++
		}
		if r.group == len(r.file.footer.Groups) {
			if err := r.closeFile(); err != nil {
				return false, err
			}
		} else if err := r.openGroup(); err != nil {
			return false, r.file.wrong(fmt.Errorf("row group %d: %w", r.group+1, err))
		}
	}
	return true, nil
}

// openNext opens the next file. The columns of a file without rows do not matter.
func (r *reader) openNext() error {
	in := r.files[0]
	r.files = r.files[1:]
	var mismatch error
	file, err := openFile(r.taskEnv, in, func(f *parquet.Footer) (want []int) {
		if mismatch = r.match(f, in.Path); mismatch != nil {
			return nil
		}
		for _, c := range r.table.columns {
			want = append(want, c.node.Column)
		}
		return want
	})
	if err != nil {
		return err
	}
	r.file, r.group, r.first = file, 0, 0
	if !slices.ContainsFunc(file.footer.Groups, func(g parquet.Group) bool { return g.Rows > 0 }) {
		return r.closeFile()
	}
	if mismatch != nil {
		return file.wrong(mismatch)
	}
	if r.names != nil {
		r.names.add(in.Path, file.footer.Root, r.table)
	}
	for _, f := range r.filters {
		f.review(file.footer, f.column)
	}
	for _, c := range r.table.columns {
		r.columns = append(r.columns, newColumn(c, &r.decompressor))
	}
	return nil
}

// match finds the columns of the records and of the conditions in a file.
func (r *reader) match(f *parquet.Footer, path string) (err error) {
	if err := r.setSchema(f, path); err != nil {
		return err
	}
	if r.table, err = match(r.schema, f, r.options.partial); err != nil {
		return err
	}
	r.filters, err = r.table.filters(f.Root, path, r.records, r.options.conditions)
	return err
}

// setSchema divides the columns of the records into those that a file has and those that the names of its directories have.
func (r *reader) setSchema(f *parquet.Footer, path string) (err error) {
	r.schema = r.records
	r.dirColumns, err = dirs.For(path, r.records, func(column string) bool { return childOf(f.Root, column) != nil })
	if r.dirColumns != nil {
		r.schema = r.dirColumns.Files
	}
	return err
}

// openGroup finds the rows of a row group that are to be read, and begins its columns if there are any.
func (r *reader) openGroup() error {
	for _, c := range r.columns {
		c.close()
	}
	g := &r.file.footer.Groups[r.group]
	within := rowsIn(g, r.file.in)
	if within.from == within.to || r.table.noMatch {
		return nil
	}
	runs := r.sample.choose(g, within)
	if len(r.filters) > 0 && len(runs) > 0 {
		match, err := r.file.prune(r.filters, g, within)
		if err != nil {
			return err
		}
		runs = intersect(runs, match)
	}
	if len(runs) == 0 {
		return nil
	}
	piece := min(max(aheadBytes/len(r.columns)/2, minPiece), maxPiece, max(r.memory.share()/8/len(r.columns)/2, tinyPiece))
	for i, c := range r.columns {
		if err := c.in(c.open(r.file, &g.Columns[i], g.Rows, piece)); err != nil {
			return err
		}
		if len(r.filters) == 0 && runs[0].from == 0 && !r.crowded { // otherwise not all columns may be needed, or not from here on
			if err := c.in(c.resume(c.source)); err != nil {
				return err
			}
			c.stream.readAhead(piece)
		}
	}
	r.runs = runs
	return nil
}

// suspendColumn makes a column give up its pages. It takes the one that was read last, because its next turn is the furthest away.
func (r *reader) suspendColumn() bool {
	for i := range r.columns {
		c := r.columns[(r.recent%len(r.columns)+len(r.columns)-i)%len(r.columns)]
		if c != r.active && c.stream.held > 0 {
			c.suspend()
			r.crowded = true
			return true
		}
	}
	return false
}

// batchRows returns how many rows fit into the next batch, if they are like the last ones.
func (r *reader) batchRows() int {
	r.limit, r.rowBytes = r.memory.share()/8, 0
	if r.crowded { // each batch has to read pages again, so there should be few
		r.limit *= 2
	}
	for _, c := range r.columns {
		r.rowBytes += c.rowBytes
	}
	return min(r.limit/r.rowBytes+1, batchRows)
}

// batch reads the next rows.
func (r *reader) batch() (arrow.Record, error) {
	run := &r.runs[0]
	n := int(min(run.to-run.from, int64(r.batchRows())))
	batches := make([]*columnBatch, len(r.columns))
	for _, f := range r.filters { // first, as the other columns may not have to be read
		if err := r.fill(batches, f.column, run.from, &n); err != nil {
			return nil, err
		}
	}
	keep, err := r.matching(batches, n)
	if err != nil {
		return nil, err
	}
	wanted := keep == nil || slices.Contains(keep, true)
	for i := 0; i < len(r.columns) && wanted; i++ {
		if err := r.fill(batches, i, run.from, &n); err != nil {
			return nil, err
		}
	}
	for i, c := range r.columns {
		if p := batches[i]; p != nil {
			batches[i], c.ahead = p.split(n, c.node.MaxDef)
		} else if c.ahead != nil { // no row matches, so the column did not have to be read, but these rows are over, too
			_, c.ahead = c.ahead.split(min(n, c.ahead.rows), c.node.MaxDef)
		}
	}
	r.last = batchPlace{path: r.file.in.Path, row: r.first + run.from}
	if run.from += int64(n); run.from == run.to {
		r.runs = r.runs[1:]
	}
	for _, p := range batches {
		if p != nil {
			r.held += p.held
		}
	}
	if !wanted {
		return array.NewRecord(r.schema, r.nothing(), 0), nil
	}
	return r.assemble(batches, n, keep[:min(n, len(keep))])
}

// fill reads the next rows of a column, n or fewer if they are long. The other columns then need no more of them.
func (r *reader) fill(batches []*columnBatch, column int, row int64, n *int) error {
	if batches[column] != nil {
		return nil
	}
	r.active, r.recent = r.columns[column], column
	p, err := r.readColumn(r.active, row, *n)
	r.active = nil
	if err != nil {
		return err
	}
	batches[column], *n = p, min(*n, p.rows)
	return nil
}

// matching returns which of n rows match all conditions. It is nil if there are none.
func (r *reader) matching(batches []*columnBatch, n int) (keep []bool, err error) {
	if len(r.filters) > 0 {
		keep = slices.Repeat([]bool{true}, n)
	}
	for _, f := range r.filters {
		if err := f.matches(batches[f.column], r.columns[f.column].node.MaxDef, keep); err != nil {
			return nil, err
		}
	}
	return keep, nil
}

// nothing returns columns without rows.
func (r *reader) nothing() []arrow.Array {
	out := make([]arrow.Array, r.schema.NumFields())
	for i, f := range r.schema.Fields() {
		out[i] = noneOf(f.Type, 0)
	}
	return out
}

// readColumn reads n rows of a column from the given one on, or fewer if they are long.
func (r *reader) readColumn(c *column, row int64, n int) (*columnBatch, error) {
	p := c.ahead
	c.ahead = nil
	if p != nil && p.rows >= n {
		return p, nil
	}
	if c.stream.held == 0 {
		if c.at < c.len {
			r.warn(slowWarning)
		}
		if err := c.in(c.resume(c.source)); err != nil {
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
	c.rowBytes = max(p.size(), p.entries*elementBytes*int(min(c.node.MaxRep, 1)))/p.rows + 1
	return p, nil
}

const slowWarning = "parquetio.Read has read some pages several times, because a task's memory does not hold a page of each column: " +
	"if that is slow, give more with --memory, or read fewer columns"

// assemble makes a batch of n rows. It leaves out those that are not to be kept, and those that are quarantined.
func (r *reader) assemble(batches []*columnBatch, n int, keep []bool) (arrow.Record, error) {
	size := 0
	for _, p := range batches {
		size += p.size()
	}
	if more := size - r.held; more > 0 {
		if err := r.memory.take(more, "to decode records"); err != nil {
			return nil, err
		}
		r.held = size
	}
	a := &assembler{batches: batches}
	arrays := make([]arrow.Array, len(r.table.fields))
	for i, f := range r.table.fields {
		data := a.fieldOf(f, slots{}, n)
		arrays[i] = array.MakeFromData(data)
		data.Release()
	}
	if a.uneven {
		return nil, errUneven
	}
	rec := array.NewRecord(r.schema, arrays, int64(n))
	for _, column := range arrays {
		column.Release()
	}
	for _, w := range a.firstPerRow() {
		if len(keep) > 0 && !keep[w.row] {
			continue
		}
		if err := r.quarantine(w); err != nil {
			return nil, err
		}
		if len(keep) == 0 {
			keep = slices.Repeat([]bool{true}, n)
		}
		keep[w.row] = false
	}
	if !slices.Contains(keep, false) {
		return rec, nil
	}
	return r.only(rec, keep)
}

var errUneven = errors.New("the columns of a list differ in its length: the file is damaged")

// quarantine returns an error if a row can't be quarantined.
func (r *reader) quarantine(w badRow) error {
	row := r.last.row + int64(w.row)
	why := errors.New(w.why)
	quarantined, err := r.reject(r.last.path, row, nil, why)
	if quarantined || err != nil {
		return err
	}
	return fault.WithClass(fault.User, fmt.Errorf("row %d: %w (--max-failed-records quarantines such records)", row+1, why))
}

// only returns a batch of the rows that are to be kept.
func (r *reader) only(rec arrow.Record, keep []bool) (arrow.Record, error) {
	kept := make([]uint32, 0, len(keep))
	for row, is := range keep {
		if is {
			kept = append(kept, uint32(row))
		}
	}
	r.last.kept = kept
	return gather.Rows(rec, kept)
}

// BytesRead returns how much was read from the files.
func (r *reader) BytesRead() int64 {
	if r.file == nil {
		return r.read
	}
	return r.read + r.file.read
}

// Position returns the file and the number of a row of the last batch, counted from 1.
func (r *reader) Position(row int) string {
	path, at := r.Place(row)
	return fmt.Sprintf("%s row %d", path, at+1)
}

// Place returns the file of a row, and its number in the file, counted from 0.
func (r *reader) Place(row int) (file string, number int64) {
	if r.last.kept != nil {
		row = int(r.last.kept[row])
	}
	return r.last.path, r.last.row + int64(row)
}

func (r *reader) closeFile() error {
	for _, c := range r.columns {
		c.close()
	}
	r.read += r.file.read
	f := r.file
	r.file, r.columns = nil, nil
	return f.wrong(f.close())
}

// Close ends the reads in progress.
func (r *reader) Close() (err error) {
	if r.file != nil {
		err = r.closeFile()
	}
	r.decompressor.Close()
	r.memory.hold.Release()
	return err
}
