package exec

import (
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// Source yields the batches of one split or one partition.
type Source interface {
	// Next returns io.EOF, unwrapped, after the last batch. Any other error fails the attempt. The caller releases the batch.
	// The source must never reuse the bytes of the batch's strings, as strings of user code may point into them.
	Next() (arrow.Record, error)
	// Position describes where a row of the last batch is, such as "a.txt byte 1234" for the beginning of a line. It is for error messages
	// and may be slow.
	Position(row int) string
	// Close is called once, also after an error.
	Close() error
}

// Measured is a Source that knows how many bytes of its input it has read.
type Measured interface{ BytesRead() int64 }

// Placed is a Source whose records are in files.
type Placed interface {
	// Place returns the file that has a row of the last batch, and the row's offset in it.
	Place(row int) (file string, offset int64)
}

// Printer is a Source whose columns don't show what a record looks like in its file.
type Printer interface {
	// Print writes the rows of one of its batches as the files have them, as far as it can.
	Print(rec arrow.Record, to io.Writer)
}

// Print writes the rows of a batch as their source does if that is a Printer, and otherwise as JSON.
func Print(src any, rec arrow.Record, to io.Writer) {
	if printer, ok := src.(Printer); ok {
		printer.Print(rec, to)
	} else {
		_ = array.RecordToJSON(rec, to) //nolint:errcheck // the text is for a message, which also has the file and the offset
	}
}

// input is a source of a run. It tells the task which source the current record came from.
type input struct {
	Source
	task *Task
	read int64 // bytes that the task has counted
	// distant says that the next batch is the first one, and has to come from a store. Later ones are read ahead.
	distant bool
}

// ReadRoot opens the partitions lo to hi-1 of the stage's root, which must be among its side inputs. The caller closes the source.
func (t *Task) ReadRoot(lo, hi int) (Source, error) {
	src, err := t.SideInput(t.root, lo, hi)
	return &input{Source: src, task: t}, err
}

// Next counts the bytes that were read for the batch, and the time that it took.
func (in *input) Next() (arrow.Record, error) {
	t := in.task
	t.source, t.sourceRecord = in.Source, 0
	distant := in.distant
	if in.distant = false; distant && t.Share.StepAside() {
		t.SteppedAside()
	}
	began := t.Coroutine.Clock()
	rec, err := in.Source.Next()
	t.metrics.ReadNanos += (t.Coroutine.Clock() - began).Nanoseconds()
	t.LastBatchRows = 0
	if rec != nil {
		t.LastBatchRows = int(rec.NumRows())
	}
	var refused error
	if distant {
		refused = t.Share.TakeSeat(t.Coroutine)
	}
	if refused == nil && rec != nil {
		refused = t.admitBatch(rec)
	}
	if refused != nil {
		if rec != nil {
			rec.Release()
		}
		return nil, refused
	}
	if m, ok := in.Source.(Measured); ok {
		read := m.BytesRead()
		t.Progress.Bytes.Add(read - in.read)
		t.metrics.BytesIn += read - in.read
		if _, ok := in.Source.(Indirect); ok { // a function may have kept parts of the content
			t.views.Read += read - in.read
		}
		in.read = read
	}
	if rec == nil && err == nil {
		return nil, errors.New("the source returned neither a batch nor an error: io.EOF ends it")
	}
	return rec, err
}

// Indirect is a Source whose records only name files. The next operator reads the content from the source, so it is in no batch, and its
// errors reach the job's functions before they reach the engine.
type Indirect interface {
	// Verify is called after a function has failed. An error means that the current file has changed or could not be read, and ends the run.
	Verify() error
	// FileSize returns the size of the current file, and whether the current record stands for all of it.
	FileSize() (size int64, whole bool)
}
