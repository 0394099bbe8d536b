package exec

import "github.com/apache/arrow/go/v15/arrow"

// Spill is where an attempt puts what does not fit into memory: sorted runs, and the buckets of joins. It is deleted when
// the attempt ends, and belongs to the attempt's coroutine.
type Spill interface {
	// Create begins a run of batches with the same schema. Several runs may be written at the same time.
	Create(schema *arrow.Schema) (SpillWriter, error)
}

// SpillWriter takes the batches of one run.
type SpillWriter interface {
	// Write appends a batch, which still belongs to the caller. It waits for the disk only while the disk is still writing an
	// earlier batch.
	Write(rec arrow.Record) error
	// Close ends the run. A run cannot be read if Write or Close has failed.
	Close() (Run, error)
}

// Run is a spilled sequence of batches.
type Run interface {
	// Open reads the run from its first batch, one batch ahead of the caller. As for a Source, buffers are not reused. A run may
	// be read several times, also at the same time.
	Open() (Source, error)
	// Rows and Bytes are the size of the run.
	Rows() int64
	Bytes() int64
	// ReadBytes is the memory that it takes to read the run.
	ReadBytes() int64
	// Drop deletes the run. It must not be read afterwards.
	Drop()
}

// Spiller is a Writer that takes memory from a task's share, and spills if that is refused. SpillTo precedes its first batch.
type Spiller interface{ SpillTo(t *Task) }
