package connector

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine"
	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/data/batch"
)

// A batch ends after batchRows records or batchBytes. Records are encoded and decoded up to vectorRows at a time.
const (
	vectorRows = 256
	batchRows  = 4096
	batchBytes = 256 << 10
)

// reader is the task's end of a call of Source.Read, which runs on its own goroutine and is one batch ahead of the task.
type reader struct {
	task   *engine.Task
	cancel context.CancelFunc
	wanted chan *coro.Future[arrow.Record] // the next batch; capacity 1, never closed
	ended  coro.Future[struct{}]           // complete once the goroutine calls no more code of the job
	held   bool                            // the task's share includes the batches

	first, rows, bytes int64 // the number of the last batch's first record, and the sums over all batches
}

func newReader[T any](t *engine.Task, op *exec.Operator, codec *batch.Codec[T], read func(context.Context, func(T) error) error) *reader {
	ctx, cancel := context.WithCancel(withTask(t))
	r := &reader{task: t, cancel: cancel, wanted: make(chan *coro.Future[arrow.Record], 1), held: t.TryHold(2 * batchBytes)}
	// Not the task's allocator, which belongs to its coroutine.
	e := &emitter[T]{task: t, builder: codec.NewBuilder(memory.DefaultAllocator), send: func(rec arrow.Record) error { return r.send(ctx, rec, nil) }}
	if _, plain := batch.Texts(reflect.TypeFor[T]()); plain {
		e.vector, e.pointed = make([]T, 0, vectorRows), batch.Pointed[T]()
	} else {
		e.vector = make([]T, 0, 1) // Read may use the memory that a record points to for its next one
	}
	op.Go(func() error {
		if err := read(ctx, e.emit); err != nil {
			return err
		}
		return e.flush(true)
	}, func(err error) {
		r.ended.Complete(struct{}{}, nil)
		r.send(ctx, nil, cmp.Or(e.err, err, io.EOF)) //nolint:errcheck // the task has ended
	})
	return r
}

// send waits until the task wants the next batch.
func (r *reader) send(ctx context.Context, rec arrow.Record, err error) error {
	select {
	case next := <-r.wanted:
		next.Complete(rec, err)
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (r *reader) Next() (arrow.Record, error) {
	next := new(coro.Future[arrow.Record])
	r.wanted <- next
	rec, err := coro.Await(r.task.Coroutine(), next)
	if err != nil {
		return nil, err
	}
	r.first, r.rows, r.bytes = r.rows, r.rows+rec.NumRows(), r.bytes+batch.SizeOf(rec)
	return rec, nil
}

func (r *reader) BytesRead() int64 { return r.bytes }

func (r *reader) Position(row int) string { return fmt.Sprintf("%d of its split", r.first+int64(row)) }

func (r *reader) Close() error {
	r.cancel()
	if r.held {
		r.task.Drop(2 * batchBytes)
	}
	_, err := coro.Join(r.task.Coroutine(), &r.ended)
	return err
}

// emitter makes batches of the records that Source.Read emits.
type emitter[T any] struct {
	task    *engine.Task
	builder *batch.Builder[T]
	send    func(arrow.Record) error
	vector  []T            // records that are not encoded yet
	bytes   int64          // of these
	pointed func(*T) int64 // nil if records point to nothing, or never wait
	err     error          // the first one, which fails the attempt even if Read ignores it
}

func (e *emitter[T]) emit(record T) error {
	if e.err != nil {
		return e.err
	}
	e.task.Alive()
	e.vector, e.bytes = append(e.vector, record), e.bytes+int64(unsafe.Sizeof(record))
	if e.pointed != nil {
		e.bytes += e.pointed(&e.vector[len(e.vector)-1])
	}
	if len(e.vector) < cap(e.vector) && e.bytes < batchBytes/4 {
		return nil
	}
	return e.flush(false)
}

func (e *emitter[T]) flush(last bool) error {
	if e.err != nil {
		return e.err
	}
	if e.err = fault.WithClass(fault.User, e.builder.Append(e.vector)); e.err != nil {
		return e.err
	}
	rows, bytes := e.builder.Len(), e.builder.Bytes()
	clear(e.vector) // later vectors may be too short to overwrite them
	e.vector, e.bytes = e.vector[:0], 0
	if rows >= batchRows || bytes >= batchBytes || last && rows > 0 {
		e.err = e.send(e.builder.Record())
	}
	return e.err
}
