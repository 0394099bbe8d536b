package exec

import (
	"bytes"
	"fmt"
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
)

// Pull decodes the batches of src and feeds their rows to a stream, until the end of src or until the stream wants no more.
func Pull(t *Task, src Source, typ *Type, to Stream) error {
	var current Vector
	var later [VectorRows]int32
	rows := firstRows
	t.restrict(typ, to)
	t.record = func() any { return typ.shown(typ.Values(current.First).At(t.row - int(rows[0]))) }
	err := Vectors(t, src, typ, func(first unsafe.Pointer, from, n int) bool {
		if from+n <= len(firstRows) {
			rows = firstRows[from:]
		} else {
			rows = later[:]
			for i := range later {
				later[i] = int32(from + i)
			}
		}
		current, t.row = Vector{First: first, Rows: rows[:n]}, -1 // t.record must not get a row of the vector before
		return to.Consume(current)
	})
	if err != nil {
		return err
	}
	return t.readUntilDecided(src)
}

// Suspecter is a Source that may suspect a fault which only the rest of its split can confirm or rule out.
type Suspecter interface {
	// Suspects reports whether the source would vote to fail the job if its split ended here.
	Suspects() bool
}

// readUntilDecided reads on after the stream has had enough records, as with Limit, while the source suspects them.
func (t *Task) readUntilDecided(src Source) error {
	s, ok := t.source.(Suspecter)
	for ok && !t.Sampled && s.Suspects() {
		rec, err := t.NextBatch(src)
		if err == io.EOF { //nolint:errorlint // see Vectors
			return nil
		}
		if err != nil {
			return err
		}
		rec.Release()
		t.Advance()
	}
	return nil
}

// firstRows are the numbers of the rows of most batches.
var firstRows = Numbers(make([]int32, 16<<10))

// PullBatches calls out with each batch of src, without decoding it. The batch is released after the call.
func PullBatches(t *Task, src Source, out func(arrow.Record) error) error {
	return t.EachBatch(src, func(rec arrow.Record) error {
		t.CountRows(int(rec.NumRows()))
		err := out(rec)
		rec.Release()
		if err == nil {
			t.MaybeYield()
		}
		return err
	})
}

// Vectors decodes the batches of src and calls f with a vector of rows at a time, until the end of src or until f returns false.
// The argument from is the number of the first row in its batch. The rows are overwritten after the call.
func Vectors(t *Task, src Source, typ *Type, f func(first unsafe.Pointer, from, n int) bool) error {
	d, rows := typ.codec.NewDecoder(), typ.Make(VectorRows).First
	for {
		rec, err := t.NextBatch(src)
		if err == io.EOF { //nolint:errorlint // a wrapped io.EOF is damage, not the end of the input
			return nil
		}
		if err != nil {
			return err
		}
		if more, err := BatchVectors(t, typ, d, rec, rows, f); err != nil || !more {
			return err
		}
	}
}

// EachBatch calls f with each batch of src, up to the first error. The batch belongs to f.
func (t *Task) EachBatch(src Source, f func(arrow.Record) error) error {
	for {
		rec, err := t.NextBatch(src)
		if err == io.EOF { //nolint:errorlint // see Vectors
			return nil
		}
		if err == nil {
			err = f(rec)
		}
		if err != nil {
			return err
		}
	}
}

// NextBatch returns the next batch of src.
func (t *Task) NextBatch(src Source) (arrow.Record, error) {
	t.dropViews()
	t.op, t.row, t.dropped = t.root, -1, t.views.made
	rec, err := src.Next()
	if err == io.EOF { //nolint:errorlint // see Vectors
		return nil, err
	}
	return rec, t.WithOperator(err)
}

// BatchVectors is Vectors for one batch, which it releases. It returns false if f wants no more.
func BatchVectors(
	t *Task, typ *Type, d *batch.RowDecoder, rec arrow.Record, rows unsafe.Pointer, f func(first unsafe.Pointer, from, n int) bool,
) (more bool, err error) {
	defer rec.Release()
	if err := d.Reset(rec); err != nil {
		return false, t.Blame(err, nil)
	}
	t.countDecoded(rec)
	for from := 0; from < d.Len(); from += VectorRows {
		t.Advance()
		n := min(VectorRows, d.Len()-from)
		if !typ.codec.Converts() {
			d.Read(rows, from, n)
		} else if t.tryDecode(func() { d.Read(rows, from, n) }) != nil {
			for row := from; row < from+n; row++ {
				if wrong := t.tryDecode(func() { d.Read(rows, row, 1) }); wrong != nil {
					err = t.rejectRow(rec, row, wrong)
				} else if t.CountRows(1); !f(rows, row, 1) {
					return false, nil
				}
				if err != nil {
					return false, err
				}
			}
			continue
		}
		t.CountRows(n)
		if !f(rows, from, n) {
			return false, nil
		}
	}
	typ.ClearShort(rows, d.Len())
	return true, nil
}

// tryDecode calls decode, which runs methods of the job's types, and returns their error or panic.
func (t *Task) tryDecode(decode func()) (err error) {
	t.op, t.row = t.root, -1
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{v}
		}
	}()
	return batch.Catch(decode)
}

// rejectRow quarantines a row of a file that its type's methods refuse, or returns the error that fails the run.
func (t *Task) rejectRow(rec arrow.Record, row int, wrong error) error {
	record := t.record
	defer func() { t.row, t.record = -1, record }()
	t.row, t.record = row, nil
	placed, ok := t.source.(Placed)
	if !ok {
		return t.Blame(wrong, nil)
	}
	one := rec.NewSlice(int64(row), int64(row)+1)
	defer one.Release()
	var text bytes.Buffer
	Print(t.source, one, &text)
	file, offset := placed.Place(row)
	if quarantined, err := t.Quarantine(file, offset, bytes.TrimSpace(text.Bytes()), wrong); quarantined || err != nil {
		return err
	}
	return t.Blame(fmt.Errorf("%w (--max-failed-records quarantines such records)", wrong), nil)
}

// CountRows counts n rows that the stage has read.
func (t *Task) CountRows(n int) {
	t.metrics.RowsIn += int64(n)
	t.Progress.Rows.Add(int64(n))
}

// ReleaseAll releases batches.
func ReleaseAll(records []arrow.Record) {
	for _, rec := range records {
		rec.Release()
	}
}

// UncountRows returns a function that subtracts the rows that were counted since. These are rows of a side input, which do not
// count, and rows that were counted before they were spilled.
func (t *Task) UncountRows() (restore func()) {
	rows := t.metrics.RowsIn
	return func() {
		t.Progress.Rows.Add(rows - t.metrics.RowsIn)
		t.metrics.RowsIn = rows
	}
}
