package warcio

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/internal/flat"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// batchBytes limits the contents of a batch, and its other columns. A larger record has a batch of its own.
const batchBytes = 256 << 10

// task is the part of engine.Task that a reader uses.
type task interface {
	Alive()
	Sampled() bool
	Reject(file string, offset int64, record []byte, why error) (quarantined bool, err error)
	Warn(text string)
	WarnIfAll(topic, text string)
}

// reader returns the records of a split. Each batch comes from one file.
type reader struct {
	*options
	task    task
	in      scanner
	file    string // see Record.File
	pending bool   // the scanner is between a record's headers and its content
	found   bool   // a record was of one of the types
	err     error  // that ends Next, after the records before it

	// The batch. Its contents bypass the builder, so that they are copied only once.
	builder  *batch.Builder[Record]
	contents []byte
	ends     []int32 // of the rows in contents, after a zero
	offsets  []int64 // of the rows in the file
	hold     *input.Hold
}

func newReader(t task, o *options, files []plan.FileRange, c lines.Config) (engine.Reader, error) {
	codec, err := batch.CodecOf[Record]()
	if err != nil {
		return nil, err
	}
	c.Chunked, c.MaxLine = true, min(c.MaxLine, lines.MaxLineLimit)
	return &reader{
		options: o, task: t, in: scanner{files: files, chunks: lines.NewReader(files, c), alive: t.Alive},
		builder: codec.NewBuilder(memory.DefaultAllocator), hold: input.NewHold(c.Memory),
	}, nil
}

// Next implements engine.Reader.
func (r *reader) Next() (arrow.Record, error) {
	r.hold.Release()
	r.contents, r.ends, r.offsets = nil, []int32{0}, r.offsets[:0]
	for r.err == nil && !r.full() {
		switch {
		case r.pending:
			r.pending, r.err = false, r.add()
		case r.in.ended():
			r.err = r.nextFile()
		case len(r.in.malformed) > 0 && r.in.malformed[0].start == r.in.offset():
			r.err = r.skipMalformed()
		default:
			r.pending, r.err = r.begin()
		}
		if why, ok := r.err.(malformedError); ok { //nolint:errorlint // a wrapped one is final
			r.err = r.resume(why)
		}
	}
	if len(r.offsets) == 0 {
		return nil, r.err
	}
	return r.take(), nil
}

// full reports whether the batch has to end before the next record.
func (r *reader) full() bool {
	if len(r.offsets) == 0 {
		return false
	}
	if r.pending {
		return r.in.length > int64(cap(r.contents)-len(r.contents))
	}
	return r.in.ended() || len(r.contents) >= batchBytes || r.builder.Bytes() >= batchBytes
}

func (r *reader) nextFile() (err error) {
	if err = r.in.nextFile(); err == nil {
		r.file, err = pathname.Absolute(r.in.chunk.In.Path)
	} else if err == io.EOF && !r.found && len(r.types) > 0 { //nolint:errorlint // a wrapped io.EOF is damage
		text := "" // a task without records leaves it to the others
		if r.in.record.Type != "" {
			text = `no record has one of the types {topic}: pages have the type "response", WET files "conversion" and WAT files "metadata"`
		}
		r.task.WarnIfAll(fmt.Sprintf("%q", r.types), text)
	}
	return err
}

// begin reads the headers of a record, and reports whether it belongs into a batch. Otherwise it skips the content.
func (r *reader) begin() (wanted bool, err error) {
	if err := r.in.header(maxHeaderBytes); err != nil {
		return false, err
	}
	rec, most := &r.in.record, r.in.chunks.MaxLine
	wanted = len(r.types) == 0 || slices.Contains(r.types, rec.Type)
	if r.found = r.found || wanted; wanted && r.in.length <= int64(most) {
		return true, nil
	}
	if err := r.in.content(nil); err != nil || !wanted {
		return false, err
	}
	why := &exec.LongRecord{Bytes: r.in.length, Err: fmt.Errorf("the record has %d bytes, and the limit is %d: raise --max-line", r.in.length, most)}
	return false, r.reject(why)
}

// current returns the position of the scanner's record.
func (r *reader) current() string { return input.Position(r.in.chunk.In.Path, r.in.record.Offset) }

// add reads the content of a record into the batch.
func (r *reader) add() error {
	start, end := len(r.contents), len(r.contents)+int(r.in.length)
	if len(r.offsets) == 0 {
		size := max(end, batchBytes)
		if err := r.hold.Await(r.hold.Grow(size), r.current()+": to read the record"); err != nil {
			return err
		}
		r.contents = bufpool.Unzeroed(size)[:0]
	}
	if err := r.in.content(r.contents[start:end]); err != nil {
		return err
	}
	if why := r.checkStandard(r.contents[start:end]); why != nil && !r.lenient {
		if len(r.offsets) == 0 { // the next record begins the batch again
			r.hold.Release()
		}
		return r.reject(why)
	}
	rec := r.in.record
	rec.File = r.file
	if err := r.builder.Append([]Record{rec}); err != nil {
		r.offsets = nil // the builder is unusable
		return err
	}
	r.contents, r.ends, r.offsets = r.contents[:end], append(r.ends, int32(end)), append(r.offsets, rec.Offset)
	return nil
}

// take returns the batch.
func (r *reader) take() arrow.Record {
	if len(r.contents) < cap(r.contents)/2 { // the engine counts only the used part of what a string keeps in memory
		r.contents = bytes.Clone(r.contents)
	}
	rec := r.builder.Record()
	defer rec.Release()
	columns := slices.Clone(rec.Columns())
	columns[rec.Schema().FieldIndices("content")[0]] = flat.StringColumn(r.ends, r.contents)
	return array.NewRecord(rec.Schema(), columns, rec.NumRows())
}

// BytesRead returns the size of the text read so far.
func (r *reader) BytesRead() int64 { return r.in.bytes - int64(len(r.in.text)) }

// Position implements engine.Reader.
func (r *reader) Position(row int) string { return input.Position(r.Place(row)) }

// Place implements exec.Placed.
func (r *reader) Place(row int) (file string, offset int64) {
	return r.in.chunk.In.Path, r.offsets[row]
}

// Close waits for a read in progress.
func (r *reader) Close() error {
	r.hold.Release()
	r.builder.Release()
	return r.in.chunks.Close()
}
