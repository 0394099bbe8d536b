package exec

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
)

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

// openRun opens a run for reading. The source fails if the run ends before its last row.
func openRun(run Run) (Source, error) {
	src, err := run.Open()
	if err != nil {
		return nil, err
	}
	return &runSource{src, run.Rows()}, nil
}

type runSource struct {
	Source
	left int64 // rows that have not been read
}

func (s *runSource) Next() (arrow.Record, error) {
	rec, err := s.Source.Next()
	switch {
	case err == nil:
		s.left -= rec.NumRows()
	case err == io.EOF && s.left != 0: //nolint:errorlint // a wrapped io.EOF is damage, not the end of the run
		err = fmt.Errorf("read a spilled run: it ends %d rows early", s.left)
	}
	return rec, err
}
