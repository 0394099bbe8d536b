package exec

import (
	"bytes"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/batch"
)

const (
	// vectorRows is how many rows are moved between columns and Go values at a time, few enough to stay in the L1 cache.
	vectorRows = 256
	// vectorBytes limits the size of rows that are collected for that. Large rows end a vector early.
	vectorBytes = 64 << 10
	// largeBytes is the size from which a record counts towards vectorBytes, in loops where adding up all sizes would take too
	// long. A vector of smaller records is never larger than vectorBytes.
	largeBytes = vectorBytes / vectorRows
	// batchBytes is the size at which collected rows become a batch.
	batchBytes = 256 << 10
)

// Pull decodes the batches of src and feeds their rows to a stream, until the end of src or until the stream wants no more.
func Pull[T any](t *Task, src Source, codec *batch.Codec[T], to Stream) error {
	var vector []T
	var rows [vectorRows]int
	t.record = func() any { return vector[t.row-rows[0]] }
	out := vectorOf[T](t, to)
	return vectors(t, src, codec, func(recs []T, from int) bool {
		vector = recs
		for i := range rows {
			rows[i] = from + i
		}
		return out(recs, rows[:len(recs)])
	})
}

// PullBatches calls out with each batch of src, without decoding it. The batch is released after the call.
func PullBatches(t *Task, src Source, out func(arrow.Record) error) error {
	for {
		rec, err := t.next(src)
		if err == io.EOF { //nolint:errorlint // see vectors
			return nil
		}
		if err != nil {
			return err
		}
		t.countRows(int(rec.NumRows()))
		err = out(rec)
		rec.Release()
		if err != nil {
			return err
		}
		t.maybeYield()
	}
}

// vectors decodes the batches of src and calls f with a vector of rows at a time, until the end of src or until f returns false.
// The argument from is the number of the first row in its batch. The rows are overwritten after the call.
func vectors[T any](t *Task, src Source, codec *batch.Codec[T], f func(rows []T, from int) bool) error {
	d := codec.NewDecoder()
	rows := make([]T, vectorRows)
	for {
		rec, err := t.next(src)
		if err == io.EOF { //nolint:errorlint // a wrapped io.EOF is damage, not the end of the input
			return nil
		}
		if err != nil {
			return err
		}
		if more, err := recordVectors(t, d, rec, rows, f); err != nil || !more {
			return err
		}
	}
}

// next returns the next batch of src.
func (t *Task) next(src Source) (arrow.Record, error) {
	t.op, t.row = t.root, -1
	rec, err := src.Next()
	if err == io.EOF { //nolint:errorlint // see vectors
		return nil, err
	}
	return rec, t.withOperator(err)
}

// recordVectors is vectors for one batch, which it releases. It returns false if f wants no more.
func recordVectors[T any](t *Task, d *batch.Decoder[T], rec arrow.Record, rows []T, f func(rows []T, from int) bool) (more bool, err error) {
	defer rec.Release()
	if err := d.Reset(rec); err != nil {
		return false, t.blame(err, nil)
	}
	t.decoded += batch.SizeOf(rec)
	for from := 0; from < d.Len(); from += len(rows) {
		some := rows[:min(len(rows), d.Len()-from)]
		if !d.Converts() {
			d.Read(some, from)
		} else if t.tryDecode(func() { d.Read(some, from) }) != nil {
			for row := from; row < from+len(some); row++ {
				if wrong := t.tryDecode(func() { d.Read(some[:1], row) }); wrong != nil {
					err = t.rejectRow(rec, row, wrong)
				} else if t.countRows(1); !f(some[:1], row) {
					return false, nil
				}
				if err != nil {
					return false, err
				}
			}
			continue
		}
		t.countRows(len(some))
		if !f(some, from) {
			return false, nil
		}
	}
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
		return t.blame(wrong, nil)
	}
	one := rec.NewSlice(int64(row), int64(row)+1)
	defer one.Release()
	var text bytes.Buffer
	if printer, ok := t.source.(Printer); ok {
		printer.Print(one, &text)
	} else if array.RecordToJSON(one, &text) != nil {
		text.Reset() // the file and the offset identify it
	}
	file, offset := placed.Place(row)
	if quarantined, err := t.Quarantine(file, offset, bytes.TrimSpace(text.Bytes()), wrong); quarantined || err != nil {
		return err
	}
	return t.blame(fmt.Errorf("%w (--max-failed-records quarantines such records)", wrong), nil)
}

// countRows counts n rows that the stage has read.
func (t *Task) countRows(n int) {
	t.metrics.RowsIn += int64(n)
	t.Progress.Rows.Add(int64(n))
}

func releaseAll(records []arrow.Record) {
	for _, rec := range records {
		rec.Release()
	}
}
