package connector

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/data/batch"
)

// transfer is the task's end of a call of Sink.Write, which runs on its own goroutine from the first batch on, and is one batch behind the task.
type transfer struct {
	task    *exec.Task
	start   func()
	cancel  context.CancelFunc
	batches chan arrow.Record        // capacity 1; Finish closes it
	taken   chan *coro.Future[empty] // the task waits for the goroutine to take a batch; capacity 1, never closed
	receipt *coro.Future[string]     // nil before the first batch
}

type empty = struct{}

var errUnread = Permanent(errors.New("its Write has returned without an error before the end of the records: it must read all of them"))

func newTransfer[T any](t *exec.Task, op *exec.Operator, codec *batch.Codec[T], write func(context.Context, iter.Seq[T]) (string, error)) *transfer {
	ctx, cancel := context.WithCancel(t.Context)
	x := &transfer{task: t, cancel: cancel, batches: make(chan arrow.Record, 1), taken: make(chan *coro.Future[empty], 1)}
	x.start = func() {
		x.receipt = new(coro.Future[string])
		d := &decoder[T]{task: t, decoder: codec.NewDecoder(), rows: make([]T, 0, vectorRows), next: func() (arrow.Record, error) { return x.next(ctx) }}
		var receipt string
		op.Go(func() (err error) {
			receipt, err = write(ctx, d.records)
			return err
		}, func(err error) {
			if err = cmp.Or(d.err, err); err == nil && !d.ended && (d.at < len(d.rows) || d.fill()) {
				err = errUnread
			}
			err = cmp.Or(err, d.err)
			x.receipt.Complete(receipt, err)
			for { // the task must learn of an error without waiting for its last batch
				select {
				case taken := <-x.taken:
					taken.Complete(empty{}, err)
				case <-ctx.Done():
					return
				}
			}
		})
	}
	return x
}

// next returns the next batch, or nil after the last one.
func (x *transfer) next(ctx context.Context) (arrow.Record, error) {
	select {
	case rec, ok := <-x.batches:
		if ok {
			(<-x.taken).Complete(empty{}, nil)
		}
		return rec, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func (x *transfer) Write(rec arrow.Record, _ []uint32) error {
	if rec.NumRows() == 0 {
		return nil
	}
	if x.receipt == nil {
		x.start()
	}
	taken := new(coro.Future[empty])
	x.taken <- taken
	x.batches <- clone(rec)
	_, err := coro.Await(x.task.Coroutine, taken)
	return err
}

func (x *transfer) Finish(needed bool) (string, error) {
	defer x.cancel()
	if needed && x.receipt == nil {
		x.start()
	}
	if close(x.batches); x.receipt == nil {
		return "", nil
	}
	return coro.Await(x.task.Coroutine, x.receipt)
}

func (x *transfer) Stop() {
	if x.cancel(); x.receipt != nil {
		coro.Join(x.task.Coroutine, x.receipt) //nolint:errcheck // the attempt has its own error
	}
}

// clone copies a batch, whose memory the task uses again. The strings of decoded records point into the copy.
func clone(rec arrow.Record) arrow.Record {
	columns := make([]arrow.Array, rec.NumCols())
	for i, column := range rec.Columns() {
		columns[i] = array.MakeFromData(cloneData(column.Data()))
	}
	return array.NewRecord(rec.Schema(), columns, rec.NumRows())
}

func cloneData(d arrow.ArrayData) arrow.ArrayData {
	buffers, children := make([]*memory.Buffer, len(d.Buffers())), make([]arrow.ArrayData, len(d.Children()))
	for i, b := range d.Buffers() {
		if b != nil {
			buffers[i] = memory.NewBufferBytes(bytes.Clone(b.Bytes()))
		}
	}
	for i, child := range d.Children() {
		children[i] = cloneData(child)
	}
	return array.NewData(d.DataType(), d.Len(), buffers, children, d.NullN(), d.Offset())
}

// decoder yields the records of batches. A loop that has stopped early can be continued by another one.
type decoder[T any] struct {
	task    *exec.Task
	decoder *batch.Decoder[T]
	next    func() (arrow.Record, error)
	rows    []T // the current vector
	at      int // in rows
	left    int // the rows of the batch after the vector
	ended   bool
	err     error
}

func (d *decoder[T]) records(yield func(T) bool) {
	for d.at < len(d.rows) || d.fill() {
		d.task.Alive()
		if d.at++; !yield(d.rows[d.at-1]) {
			return
		}
	}
}

// fill decodes the next vector, and reports whether there is one.
func (d *decoder[T]) fill() bool {
	if d.ended || d.err != nil {
		return false
	}
	if d.left == 0 {
		var rec arrow.Record
		if rec, d.err = d.next(); rec == nil {
			d.ended = d.err == nil
			return false
		}
		if d.err = d.decoder.Reset(rec); d.err != nil {
			return false
		}
		d.left = d.decoder.Len()
	}
	rows := d.rows[:min(d.left, vectorRows)]
	clear(rows)
	d.rows, d.at = rows[:0], 0
	if d.err = fault.WithClass(fault.User, batch.Catch(func() { d.decoder.Read(rows, d.decoder.Len()-d.left) })); d.err != nil {
		return false
	}
	d.rows, d.left = rows, d.left-len(rows)
	return true
}
