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

	restrictions []restriction

	file         *file         // nil: the next one has to be opened
	schema       *arrow.Schema // of records, those that the file has
	dirColumns   *dirs.Columns // the others; nil if there are none
	table        *table
	filter       *combination // of all conditions and restrictions
	open         []filter     // those of its parts that the statistics of the row group do not decide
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

	all, selection []uint32 // each row of a batch, and memory for those that match

	last batchPlace
	held int // for the last batch
}

// batchPlace is where the rows of a batch are.
type batchPlace struct {
	path string
	row  int64    // the first one, in the file
	kept []uint32 // which ones of those that follow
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
		if rec == nil {
			continue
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
	conditions, err := (&binder{table: r.table, root: f.Root, path: path, records: r.records}).bind(r.options.conditions)
	if err != nil {
		return err
	}
	r.filter = &combination{parts: []filter{conditions}}
	if all, ok := conditions.(*combination); ok && !all.any {
		r.filter = all
	}
	for _, restriction := range r.restrictions {
		r.filter.parts = append(r.filter.parts, r.table.restrict(restriction))
	}
	return nil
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
	if within.from == within.to {
		return nil
	}
	runs := r.sample.choose(g, within)
	if len(runs) == 0 {
		return nil
	}
	match, open, err := r.filter.prune(r.file, g)
	if runs = intersect(runs, rangesOf(match)); err != nil || len(runs) == 0 {
		return err
	}
	if r.open = nil; open != nil { // a single part would mean that no row matches
		r.open = open.(*combination).parts
	}
	piece := min(max(aheadBytes/len(r.columns)/2, minPiece), maxPiece, max(r.memory.share()/8/len(r.columns)/2, tinyPiece))
	for i, c := range r.columns {
		likely := len(r.open) == 0 || c.used // to be needed
		if err := c.in(c.open(r.file, &g.Columns[i], g.Rows, runs[len(runs)-1].to, piece)); err != nil {
			return err
		}
		if likely && runs[0].from == 0 && !r.crowded {
			if err := c.in(c.resume(c.source)); err != nil {
				return err
			}
			c.stream.readAhead(0)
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
			c.ahead.expand()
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

// batch reads the next rows. It returns nil if none of them matches.
func (r *reader) batch() (rec arrow.Record, err error) {
	run := &r.runs[0]
	w := &window{first: run.from, n: int(min(run.to-run.from, int64(r.batchRows()))), batches: make([]*columnBatch, len(r.columns))}
	if len(r.all) < w.n {
		r.all, r.selection = ascending(make([]uint32, w.n)), make([]uint32, w.n)
	}
	if w.rows = r.all[:w.n]; len(r.open) > 0 {
		w.rows = append(r.selection[:0], w.rows...)
	}
	for _, f := range r.open {
		if err := r.fill(w, f.reads()...); err != nil {
			return nil, err
		}
		if w.rows, err = f.match(w.batches, w.rows); err != nil {
			return nil, err
		} else if len(w.rows) == 0 {
			break
		}
	}
	for i := 0; i < r.table.needed && len(w.rows) > 0; i++ {
		if err := r.fill(w, i); err != nil {
			return nil, err
		}
	}
	r.last = batchPlace{path: r.file.in.Path, row: r.first + run.from, kept: w.rows}
	if run.from += int64(w.n); run.from == run.to {
		r.runs = r.runs[1:]
	}
	if err := r.finish(w); err != nil || len(w.rows) == 0 {
		return nil, err
	}
	return r.assemble(w.batches, len(w.rows))
}

// window is the rows from which a batch is made.
type window struct {
	first   int64          // in the row group
	n       int            // it shrinks if the rows of a column are long
	rows    []uint32       // those that have matched so far
	batches []*columnBatch // by column; nil until it is needed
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
		if err := r.memory.take(more, "to decode records"); err != nil {
			return err
		}
		r.held = size
	}
	for i, p := range w.batches {
		if p == nil {
			continue
		}
		c := r.columns[i]
		if c.ahead = p.from(w.first + int64(w.n)); i < r.table.needed && len(w.rows) > 0 {
			w.batches[i] = p.finish(w.rows, c.source, c.text && r.dictionaries)
		}
		p.release()
	}
	return nil
}

// readColumn reads n rows of a column from the given one on, or fewer if they are long. There may be more if they were read earlier.
func (r *reader) readColumn(c *column, row int64, n int) (*columnBatch, error) {
	if c.ahead != nil && c.ahead.first < row {
		c.ahead = c.ahead.from(row)
	}
	p := c.ahead
	if c.used = true; p != nil && p.rows >= n {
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
	valueBytes := c.valueBytes
	if p.dict != nil {
		valueBytes += p.dict.longest
	}
	c.ahead, c.rowBytes = p, max(p.size(), p.Len()*valueBytes, p.entries*elementBytes*int(min(c.node.MaxRep, 1)))/p.rows+1
	return p, nil
}

const slowWarning = "parquetio.Read has read some pages several times, because a task's memory does not hold a page of each column: " +
	"if that is slow, give more with --memory, or read fewer columns"

// assemble makes a batch of n rows. It leaves out those that are quarantined.
func (r *reader) assemble(batches []*columnBatch, n int) (arrow.Record, error) {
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
	bad := a.firstPerRow()
	for i, row := range r.last.kept {
		if len(bad) == 0 || bad[0].row != i {
			good, kept = append(good, uint32(i)), append(kept, row)
		} else if err := r.quarantine(bad[0]); err != nil {
			return nil, err
		} else {
			bad = bad[1:]
		}
	}
	r.last.kept = kept
	return gather.Rows(rec, good)
}

var errUneven = errors.New("the columns of a list differ in its length: the file is damaged")

// quarantine returns an error if a row can't be quarantined.
func (r *reader) quarantine(w badRow) error {
	_, row := r.Place(w.row)
	why := errors.New(w.why)
	quarantined, err := r.reject(r.last.path, row, nil, why)
	if quarantined || err != nil {
		return err
	}
	return fault.WithClass(fault.User, fmt.Errorf("row %d: %w (--max-failed-records quarantines such records)", row+1, why))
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
	return r.last.path, r.last.row + int64(r.last.kept[row])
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
