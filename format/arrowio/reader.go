package arrowio

import (
	"context"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/fault"
	"fletch/format/internal/dirs"
	"fletch/format/internal/input"
	"fletch/format/internal/missingfield"
	"fletch/internal/base/data/gather"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
)

// settings are what a reader needs from its task.
type settings struct {
	ctx    context.Context
	memory input.Memory
	start  input.Start[result]
	reject func(file string, offset int64, record []byte, why error) (quarantined bool, err error)
	warn   func(topic, text string) // see engine.Task.WarnIfAll; nil: nothing is reported
}

// reader returns the records of a split, one batch for each of the files'. It reads the next one while the task works on the
// current one.
type reader struct {
	*settings
	schema *arrow.Schema // of the records
	sample *sampler
	names  *missingfield.Fields // the columns that the files have, to warn of fields that none has

	files []plan.FileRange // not yet begun
	file  *file            // with a read in progress; nil before the first file and after the last
	ahead input.Ahead[result]

	last  result         // returned by Next
	kept  []uint32       // which rows of the batch it has; nil: all
	in    plan.FileRange // that has the batch
	bytes int64
	err   error // the error that ended Next
}

func newReader(schema *arrow.Schema, split plan.Split, s *settings) *reader {
	names := missingfield.New(arrow.Field{Type: arrow.StructOf(schema.Fields()...)})
	return &reader{settings: s, schema: schema, sample: newSampler(split), names: names, files: split.Files}
}

// Next returns the records of one batch.
func (r *reader) Next() (arrow.Record, error) {
	for r.err == nil {
		if r.err = r.next(); r.err != nil {
			break
		}
		var rec arrow.Record
		if rec, r.err = r.keep(); r.err == nil && rec.NumRows() > 0 {
			return rec, nil
		}
	}
	return nil, r.err
}

func (r *reader) next() error {
	for {
		if r.file == nil {
			if len(r.files) == 0 {
				if r.warn != nil {
					r.names.Report(r.warn, r.last.rec != nil, "")
				}
				return io.EOF
			}
			r.file = &file{ctx: r.ctx, in: r.files[0], schema: r.schema, sample: r.sample}
			r.file.mem.hold = input.NewHold(r.memory)
			r.files = r.files[1:]
			r.ahead.Begin(r.start, r.file.next)
		}
		found, err := r.ahead.Await()
		if err != nil {
			return err
		}
		r.bytes += found.bytes
		if found.rec == nil {
			f := r.file
			r.file = nil
			r.noteNames(f)
			if err := f.close(); err != nil {
				return err
			}
			continue
		}
		if found.rec.NumRows() > 0 && readnotes.WantsUnread(r.ctx) {
			r.file.noteUnread()
		}
		r.last, r.in = found, r.file.in
		r.ahead.Begin(r.start, r.file.next)
		return nil
	}
}

// noteNames notes the columns of a file that has been read.
func (r *reader) noteNames(f *file) {
	r.names.Add(arrow.StructOf(fieldsOf(f.columns.columns)...))
	for i, field := range f.schema.Fields() {
		if dirs.Has(f.in.Path, field.Name) {
			r.names.Supply(i)
		}
	}
}

// keep returns the rows of the last batch that belong to the sample, without those that are quarantined.
func (r *reader) keep() (arrow.Record, error) {
	rec, badRows, n := r.last.rec, r.last.badRows, int(r.last.rec.NumRows())
	r.kept = nil
	if len(badRows) == 0 && r.sample.oneIn == 1 {
		return rec, nil
	}
	kept := make([]uint32, 0, n)
	for row := range n {
		isBad := len(badRows) > 0 && badRows[0].Row == row
		if r.last.chosen.has(row, n) {
			if !isBad {
				kept = append(kept, uint32(row))
			} else if err := r.quarantine(row, &badRows[0].Error); err != nil {
				return nil, err
			}
		}
		if isBad {
			badRows = badRows[1:]
		}
	}
	r.kept = kept
	return gather.Rows(rec, kept)
}

// quarantine returns an error if a row of the last batch can't be quarantined.
func (r *reader) quarantine(row int, why error) error {
	path, at := r.Place(row)
	quarantined, err := r.reject(path, at, nil, why)
	if quarantined || err != nil {
		return err
	}
	return fault.WithClass(fault.User, fmt.Errorf("%s: %w (--max-failed-records quarantines such records)", r.Position(row), why))
}

// BytesRead returns how much was read from the files.
func (r *reader) BytesRead() int64 { return r.bytes }

// Position returns the file and the number of a row of the last batch, counted from 1.
func (r *reader) Position(row int) string {
	path, at := r.Place(row)
	return fmt.Sprintf("%s row %d", path, at+1)
}

// BatchFile returns the file of the last batch, faster than Place does.
func (r *reader) BatchFile() string { return r.in.Path }

// Place returns the file of a row, and its number in the file, counted from 0. A task that does not begin with the file has to count the rows before
// its own, so this may be slow.
func (r *reader) Place(row int) (file string, number int64) {
	if r.last.first == unknownRows {
		before, err := rowsBefore(r.ctx, r.in, r.last.index)
		if err != nil {
			before = 0 // the next read of the file will fail, too, and say why
		}
		r.last.first = before
	}
	if r.kept != nil {
		row = int(r.kept[row])
	}
	return r.in.Path, r.last.first + int64(row)
}

// Close waits for a read in progress.
func (r *reader) Close() error {
	if r.file == nil {
		return nil
	}
	r.ahead.Discard()
	f := r.file
	r.file, r.files = nil, nil
	return f.close()
}
