package parquetio

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan"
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
	// aheadBytes is how much is read ahead of all columns together, in reads of minReadBytes to maxReadBytes. In little memory they may be as
	// small as tinyReadBytes.
	aheadBytes    = 16 << 20
	tinyReadBytes = 2 << 10
	minReadBytes  = 64 << 10
	maxReadBytes  = 1 << 20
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
		r.columns = append(r.columns, newColumn(c, &r.decompressor, len(r.options.conditions.Parts) == 0))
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
	if r.open = nil; open != nil { // of the same type, since some rows may match
		r.open = open.(*combination).parts
	}
	readBytes := min(max(aheadBytes/len(r.columns)/2, minReadBytes), maxReadBytes, max(r.memory.share()/8/len(r.columns)/2, tinyReadBytes))
	for i, c := range r.columns {
		likely := len(r.open) == 0 || c.used // to be needed
		if err := c.in(c.open(r.file, &g.Columns[i], g.Rows, runs[len(runs)-1].to, readBytes)); err != nil {
			return err
		}
		if likely && runs[0].from == 0 && !r.crowded {
			if err := c.in(c.resume(c.leaf)); err != nil {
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
