package parquetio

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/plan"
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
	sample  *sampler
	names   *seenNames // nil without the option Partial

	// These are nil unless the files are those of a table: see package tablescan.
	project   func(plan.FileRange, *parquet.Footer) (*parquet.Node, error)
	deletedIn func(plan.FileRange) tablescan.Deleted

	pushdown exec.Pushdown
	lookahead

	*scan                 // of the current row group; nil before the first one
	open         []filter // those parts of the filter that the statistics of the row group do not decide
	columns      []*column
	decompressor parquet.Decompressor
	runs         []rows // what is left of the row group
	read         int64  // bytes of the files that are closed

	active   *column // that is being read; it can't be suspended
	recent   int     // its index in columns
	crowded  bool    // a column had to be suspended
	rowBytes int     // the sum of the columns' rowBytes when the batch began
	limit    int     // of the batch's size

	all, selection []uint32 // each row of a batch, and memory for those that match
	keyTests       keyTests // of the current batch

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
	r := &reader{taskEnv: a, records: schema, options: o, sample: newSampler(split), files: split.Files}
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
		if r.cutoff.excludes(r.file, r.groups[0].Group) {
			r.runs = nil
			continue
		}
		rec, err := r.batch()
		if err != nil {
			return nil, r.file.damaged(r.file.wrong(err), r.groups[0])
		}
		if rec == nil {
			continue
		}
		if r.dirColumns != nil {
			rec = r.dirColumns.Complete(rec)
		}
		if rec.NumRows() > 0 {
			r.memory.trim()
			return rec, nil
		}
		rec.Release()
	}
}

// advance goes to the next row that is to be read. It returns false if there is none.
func (r *reader) advance() (bool, error) {
	if len(r.runs) > 0 {
		r.prefetch()
		return true, nil
	}
	if err := r.endGroup(); err != nil {
		return false, err
	}
	if err := r.plan(); err != nil {
		return false, err
	}
	if len(r.groups) == 0 {
		if r.names != nil {
			r.names.fields.Report(r.warnIfAll, r.names.records, "")
		}
		return false, nil
	}
	g := r.groups[0]
	if at := g.scan.file.in.DamagedAt; at > 0 && g.Start == at { // how many of its rows could be read depends on the memory
		return false, g.wrong(parquet.Damagef("it is damaged"))
	}
	return true, g.wrong(r.beginGroup(g))
}

// beginGroup begins the columns of a row group.
func (r *reader) beginGroup(g *group) error {
	if r.scan != g.scan {
		r.scan, r.columns = g.scan, nil
		for _, c := range r.table.columns {
			r.columns = append(r.columns, newColumn(c, &r.decompressor, len(r.options.conditions.Parts) == 0))
		}
	}
	r.open, r.runs, g.begun = g.open, g.runs, true
	if g.bounds != nil {
		return nil
	}
	readBytes := min(max(aheadBytes/len(r.columns)/2, minReadBytes), maxReadBytes, max(r.memory.share()/8/len(r.columns)/2, tinyReadBytes))
	for i, c := range r.columns {
		if !hasPages(c.node) {
			continue
		}
		likely := len(r.open) == 0 || c.used // to be needed
		if err := c.in(c.open(r.file, &g.Columns[i], g.Rows, g.runs[len(g.runs)-1].to, readBytes)); err != nil {
			return err
		}
		if fraction := r.sharedFraction(g.Group); fraction > 0 {
			c.share(fraction)
		}
		if g.places != nil {
			c.index = g.places[i]
		}
		if likely && g.runs[0].from == 0 && !r.crowded {
			if err := c.in(c.resume(c.leaf)); err != nil {
				return err
			}
			c.stream.readAhead(0)
		}
	}
	return nil
}

// endGroup ends the current row group, if there is one.
func (r *reader) endGroup() error {
	for _, c := range r.columns {
		c.close()
	}
	if len(r.groups) == 0 || !r.groups[0].begun {
		return nil
	}
	g := r.groups[0]
	r.groups = r.groups[1:]
	r.ended(g)
	return r.closeIfDone(g.scan)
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
	read := r.read
	for _, s := range r.scans {
		read += s.file.read
	}
	return read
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

// Close ends the reads in progress.
func (r *reader) Close() (err error) {
	for _, c := range r.columns {
		c.close()
	}
	for len(r.scans) > 0 {
		err = errors.Join(err, r.closeFile(r.scans[0]))
	}
	r.memory.hold.Release()
	return err
}
