package exec

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// Port takes the batches of one output of a stage.
type Port interface {
	// Write takes a batch. For an exchange, parts[i] is the partition of row i. For a sink, parts is nil. The batch still belongs
	// to the caller.
	Write(rec arrow.Record, parts []uint32) error
}

// NextFile is the batch that makes the port of a sink begin a file. It is for sinks that write lists of files without directories.
var NextFile arrow.Record = array.NewRecord(arrow.NewSchema(nil, nil), nil, 0)

// portFunc is a function as a Port.
type portFunc func(rec arrow.Record, parts []uint32) error

func (f portFunc) Write(rec arrow.Record, parts []uint32) error { return f(rec, parts) }

// Writer encodes the batches of one part of a sink. It must hold only memory: if the attempt fails, it is dropped without a
// call of Close.
type Writer interface {
	// Write takes a batch, which still belongs to the caller.
	Write(rec arrow.Record) error
	// Close writes what the writer has buffered. It follows the last batch.
	Close() error
}

// Buffered is a Writer that can estimate how many bytes it will write for the batches that it has buffered. A Writer that buffers much must
// implement it, or its files exceed the target size: see plan.Location.FileBytes.
type Buffered interface{ Buffered() int64 }

// BufferedBy returns that estimate, or zero if a writer has none.
func BufferedBy(w Writer) int64 {
	if b, ok := w.(Buffered); ok {
		return b.Buffered()
	}
	return 0
}
