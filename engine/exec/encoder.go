package exec

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
)

// Sink returns the stream that writes records to the port of a node in the order in which they come.
func Sink(t *Task, node int, port Port, typ *Type) Stream {
	b := newBatcher(t, node, port, typ.codec)
	return collectExactly(t, typ, b, func(int) {})
}

// encoder collects records one by one into batches, and writes these to the port of a node.
type encoder struct {
	*batcher
	typ   *Type
	recs  vectorBuffer
	n     int   // records in recs
	moved int   // earlier records of the vector, which are in the builder already
	bytes int64 // that the records of the vector point to
}

func newEncoder(t *Task, node int, port Port, typ *Type) *encoder {
	e := &encoder{batcher: newBatcher(t, node, port, typ.codec), typ: typ, recs: typ.newBuffer(vectorRows)}
	t.onDropViews(node, e.dropViews)
	return e
}

// newInnerEncoder returns an encoder for batches that stay in the task. They have about the given size in bytes.
func newInnerEncoder(t *Task, node int, typ *Type, limit int, write func(arrow.Record) error) *encoder {
	e := newEncoder(t, node, portFunc(func(rec arrow.Record, _ []uint32) error { return write(rec) }), typ)
	e.inner, e.limit = true, limit
	return e
}

// add adds a record. It unwinds the run if that fails.
func (e *encoder) add(rec unsafe.Pointer) {
	e.typ.Copy(e.recs.At(e.n), rec)
	e.added()
}

func (e *encoder) added() {
	e.bytes += e.typ.size.Of(e.recs.At(e.n))
	if e.n++; e.moved+e.n == vectorRows || e.bytes >= vectorBytes {
		e.task.maybeYield() // a function may emit records endlessly
		e.task.check(e.flush())
	}
}

// dropViews moves the collected records to columns, but does not end the vector. It unwinds the run if that fails.
func (e *encoder) dropViews() {
	n := e.n
	e.n, e.moved = 0, e.moved+n
	e.task.check(e.appendRows(e.recs.First, n))
	e.recs.used(n)
}

// flush moves the collected records to columns, and writes a batch if there are enough.
func (e *encoder) flush() error {
	n := e.n
	e.n, e.moved, e.bytes = 0, 0, 0
	err := e.addRows(e.recs.First, n)
	e.recs.used(n)
	return err
}

// finish writes the remaining records.
func (e *encoder) finish() error {
	if err := e.flush(); err != nil {
		return err
	}
	e.recs.used(0)
	return e.write()
}

// batcher is the part of an encoder that works on columns.
type batcher struct {
	task    *Task
	node    int
	port    Port
	builder *batch.RowBuilder
	parts   []uint32 // the partitions of the rows in builder and of those that the encoder still has; empty for a sink
	inner   bool     // the port is not an output of the stage, so its rows are not counted
	limit   int      // the size of a batch in bytes
}

func newBatcher(t *Task, node int, port Port, codec *batch.RowCodec) *batcher {
	b := &batcher{task: t, node: node, port: port, builder: codec.NewBuilder(t.Memory), limit: batchBytes}
	t.atEnd = append(t.atEnd, b.builder.Release)
	return b
}

// addRows moves n rows to columns, and writes a batch if there are enough.
func (b *batcher) addRows(first unsafe.Pointer, n int) error {
	if err := b.appendRows(first, n); err != nil {
		return err
	}
	return b.writeIfFull()
}

func (b *batcher) appendRows(first unsafe.Pointer, n int) error {
	if err := b.builder.Append(first, n); err != nil {
		b.task.enterMany(b.node)
		return b.task.blame(err, nil)
	}
	return nil
}

func (b *batcher) writeIfFull() error {
	if b.builder.Bytes() < b.limit {
		return nil
	}
	return b.write()
}

// partition notes the partitions of the next rows by the hashes of their keys.
func (b *batcher) partition(keys *batch.Vector, partitions int) {
	for i := range keys.Words {
		b.parts = append(b.parts, batch.Partition(keys.Words[i].Hash, partitions))
	}
}

// write writes the rows that the builder has.
func (b *batcher) write() error {
	rows := b.builder.Len()
	if rows == 0 {
		return nil
	}
	rec := b.builder.Record()
	defer rec.Release()
	var parts []uint32
	if len(b.parts) > 0 {
		parts = b.parts[:rows]
		defer func() { b.parts = append(b.parts[:0], b.parts[rows:]...) }()
	}
	if !b.inner {
		b.task.metrics.RowsOut += int64(rows)
	}
	row := b.task.enterMany(b.node)
	err := b.task.withOperator(b.port.Write(rec, parts))
	b.task.row = row
	return err
}
