package exec

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/fault"
	"fletch/internal/base/data/batch"
)

// Encoder collects records one by one into batches, and writes these to the port of a node.
type Encoder struct {
	*Batcher
	typ   *Type
	recs  vectorBuffer
	n     int   // records in recs
	moved int   // earlier records of the vector, which are in the builder already
	bytes int64 // that the records of the vector point to
}

// NewEncoder returns the encoder for the port of a node.
func NewEncoder(t *Task, node int, port Port, typ *Type) *Encoder {
	e := &Encoder{Batcher: NewBatcher(t, node, port, typ.codec), typ: typ, recs: typ.newBuffer(VectorRows)}
	t.onDropViews(node, e.DropViews)
	return e
}

// NewInnerEncoder returns an encoder for batches that stay in the task. They have about the given size in bytes.
func NewInnerEncoder(t *Task, node int, typ *Type, limit int, write func(arrow.Record) error) *Encoder {
	e := NewEncoder(t, node, portFunc(func(rec arrow.Record, _ []uint32) error { return write(rec) }), typ)
	e.inner, e.limit = true, limit
	return e
}

// Add adds a record. It unwinds the run if that fails.
func (e *Encoder) Add(rec unsafe.Pointer) {
	e.typ.Copy(e.recs.At(e.n), rec)
	e.Added()
}

// AddInput is Add for a record that the encoder's node has got. It encodes the record at once if that is borrowed.
func (e *Encoder) AddInput(rec unsafe.Pointer) {
	if e.Add(rec); e.task.Borrows(e.node, e.typ) {
		e.DropViews()
	}
}

// Next returns the place of the next record, which has an earlier record or is zero.
func (e *Encoder) Next() unsafe.Pointer { return e.recs.At(e.n) }

// Len returns how many records are not in columns yet.
func (e *Encoder) Len() int { return e.n }

// Filled counts n records from Next on, without measuring them. The caller must call Flush or Added before there are more than VectorRows.
func (e *Encoder) Filled(n int) { e.n += n }

// Added counts the record at Next. It unwinds the run if that fails.
func (e *Encoder) Added() {
	e.bytes += e.typ.Sizer.Of(e.recs.At(e.n))
	if e.n++; e.moved+e.n == VectorRows || e.bytes >= VectorBytes {
		e.task.MaybeYield() // a function may emit records endlessly
		e.task.AbortOn(e.Flush())
	}
}

// DropViews moves the collected records to columns, but does not end the vector. It unwinds the run if that fails.
func (e *Encoder) DropViews() {
	n := e.n
	e.n, e.moved = 0, e.moved+n
	e.task.AbortOn(e.appendRows(e.recs.First, n))
	e.recs.used(n)
}

// Flush moves the collected records to columns, and writes a batch if there are enough.
func (e *Encoder) Flush() error {
	n := e.n
	e.n, e.moved, e.bytes = 0, 0, 0
	err := e.AddRows(e.recs.First, n)
	e.recs.used(n)
	return err
}

// Finish writes the remaining records.
func (e *Encoder) Finish() error {
	if err := e.Flush(); err != nil {
		return err
	}
	e.recs.used(0)
	return e.Write()
}

// Batcher is the part of an encoder that works on columns.
type Batcher struct {
	task    *Task
	node    int
	port    Port
	builder *batch.RowBuilder
	parts   []uint32                 // the partitions of the rows in builder and of those that the encoder still has; empty for a sink
	inner   bool                     // the port is not an output of the stage, so its rows are not counted
	limit   int                      // the size of a batch in bytes
	check   func(arrow.Record) error // may be nil: see Type.Checked
}

// NewBatcher returns the batcher for the port of a node.
func NewBatcher(t *Task, node int, port Port, codec *batch.RowCodec) *Batcher {
	allocator, recycled := t.Memory, &recycler{Allocator: t.Memory}
	if Copies(port) {
		allocator = recycled
	}
	if !t.hashesRows() {
		codec = codec.Unsorted()
	}
	b := &Batcher{task: t, node: node, port: port, builder: codec.NewBuilder(allocator), limit: BatchBytes}
	t.atEnd = append(t.atEnd, b.builder.Release, recycled.release)
	return b
}

// AddRows moves n rows to columns, and writes a batch if there are enough.
func (b *Batcher) AddRows(first unsafe.Pointer, n int) error {
	if err := b.appendRows(first, n); err != nil {
		return err
	}
	return b.writeIfFull()
}

func (b *Batcher) appendRows(first unsafe.Pointer, n int) error {
	if err := b.builder.Append(first, n); err != nil {
		b.task.EnterMany(b.node)
		return b.task.Blame(err, nil)
	}
	return nil
}

func (b *Batcher) writeIfFull() error {
	if b.builder.Bytes() < b.limit {
		return nil
	}
	return b.Write()
}

// Assign notes the partition of the next row.
func (b *Batcher) Assign(partition uint32) { b.parts = append(b.parts, partition) }

// Partition notes the partitions of the next rows by the hashes of their keys.
func (b *Batcher) Partition(keys *batch.Vector, partitions int) {
	for i := range keys.Words {
		b.parts = append(b.parts, batch.Partition(keys.Words[i].Hash, partitions))
	}
}

// Write writes the rows that the builder has.
func (b *Batcher) Write() error {
	rows := b.builder.Len()
	if rows == 0 {
		return nil
	}
	rec := b.builder.Record()
	defer rec.Release()
	if b.check != nil {
		if err := b.check(rec); err != nil {
			op := b.task.program[b.node].String()
			return fault.WithClass(fault.User, &OperatorError{Op: op, Err: err, Refused: true, ofRecord: true})
		}
	}
	var parts []uint32
	if len(b.parts) > 0 {
		parts = b.parts[:rows]
		defer func() { b.parts = append(b.parts[:0], b.parts[rows:]...) }()
	}
	if !b.inner {
		b.task.metrics.RowsOut += int64(rows)
	}
	row := b.task.EnterMany(b.node)
	err := b.task.admitRecord(b.task.largeRecord(rec)) // a function may have made it
	if err == nil {
		err = b.task.WithOperator(b.port.Write(rec, parts))
	}
	b.task.row = row
	return err
}

// WriteInner writes records to an exchange with one partition. They are not the job's, so they are not counted.
func WriteInner(t *Task, node int, port Port, typ *Type, recs ...unsafe.Pointer) error {
	e := NewEncoder(t, node, port, typ)
	e.inner = true
	for _, rec := range recs {
		e.Assign(0)
		e.Add(rec)
	}
	return e.Finish()
}
