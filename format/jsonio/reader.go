package jsonio

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
	"fletch/format/internal/missingfield"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
)

const (
	// batchBytes is the total size of columns at which a batch is full.
	batchBytes = 4 << 20
	// usualLineBytes is the length up to which a line is expected to be one record.
	usualLineBytes = 4 << 20
)

// settings are what a reader needs from its task and its options.
type settings struct {
	ctx     context.Context
	maxLine int           // the longest record, in bytes
	sample  bool          // see engine.Task.Sampled
	path    []string      // see RecordsAt
	arrays  bool          // see shapeOf
	members []arrow.Field // see shapeOf
	memory  input.Memory
	start   input.Start[lines.Block]
	do      func(f func() error) error // runs f, which may block
	alive   func()                     // see engine.Task.Alive
	reject  func(file string, offset int64, record []byte, why error) (quarantined bool, err error)
	long    func(*input.Long) error  // nil: a long record is an error
	warn    func(topic, text string) // see engine.Task.WarnIfAll; nil: nothing is reported
	stop    func(topic, text string) // see engine.Task.FailIfAll; nil if warn is
}

// reader returns the records of a split. It reads the next chunk of text while the task works on the current one. Only the
// parser knows where a record ends, so the reader parses what the window has, and again with more text if that was too little.
type reader struct {
	*settings
	window  // Lines is set while a sample guesses: see form.commas
	schema  *arrow.Schema
	scalar  bool
	opener  byte // the bracket that a record begins with
	records *jsontext.Records

	fields        *missingfield.Fields // those that the split's records have
	hadRecord     bool
	wrapperAdvice string // see noteFirst

	reading  bool // the current range has not ended
	form     form
	around   []container // the outermost first
	previous int         // the length of the last record

	starts  []int64     // where the batch's rows begin in the file's text
	hold    *input.Hold // the memory of the batch
	held    int         // what its columns have allocated
	rows    int         // of the last batch; the columns begin with room for as many
	bytes   int64       // of the text that has been read, up to counted
	counted int64       // an offset in the current file's text
	err     error       // the error that ended Next
}

// newReader returns a reader of objects, or of the bare values of the one column if scalar is set.
func newReader(files []plan.FileRange, schema *arrow.Schema, scalar bool, s *settings) *reader {
	r := &reader{settings: s, schema: schema, scalar: scalar, hold: input.NewHold(s.memory)}
	if r.opener = '{'; s.arrays {
		r.opener = '['
	}
	r.records = jsontext.NewRecords(schema, scalar, r.reserveColumn)
	r.fields = missingfield.New(jsontext.RecordField(schema, scalar))
	r.window = window{onRead: s.alive, joinedHold: input.NewHold(s.memory), blocks: lines.NewReader(files, lines.Config{
		Context: s.ctx, Chunk: lines.ChunkBytes, MaxLine: min(s.maxLine, lines.MaxLineLimit), Memory: s.memory, Start: s.start, Chunked: true,
	})}
	return r
}

// Next returns the records of about one chunk, or a part of them if they are large.
func (r *reader) Next() (arrow.Record, error) {
	if r.err != nil {
		return nil, r.err
	}
	rec, err := r.next()
	r.err = cmp.Or(err, r.err)
	ended := r.err == io.EOF || exec.DamageOf(r.err) != nil //nolint:errorlint // the job may go on after damage
	if ended && r.warn != nil {
		r.reportFields()
	}
	return rec, err
}

func (r *reader) next() (arrow.Record, error) {
	r.hold.Release()
	r.held, r.starts = 0, r.starts[:0]
	for r.records.Len() == 0 {
		if !r.reading {
			if err := r.nextFile(); err != nil {
				return nil, err
			}
		}
		if err := r.fill(); exec.DamageOf(err) != nil && r.records.Len() > 0 {
			r.err = err // for the next call
			break
		} else if err != nil {
			return nil, err
		}
		r.bytes, r.counted = r.bytes+r.offset()-r.counted, r.offset()
		if !r.reading && !r.last {
			if err := r.blocks.SkipFile(); err != nil {
				return nil, err
			}
		}
	}
	if readnotes.WantsUnread(r.ctx) {
		readnotes.NoteUnread(r.ctx, r.in.Path, r.records.TakeUnread())
	}
	r.rows = r.records.Len()
	return r.records.Take(), nil
}

// nextFile begins the next range, or returns io.EOF.
func (r *reader) nextFile() (err error) {
	if err := r.open(); err != nil {
		return err
	}
	if r.scalar {
		r.records.SetAdditions(directoryMembers(r.in.Path, r.members))
	} else {
		fields := r.schema.Fields()
		for i, f := range fields {
			value, underGoName := directoryValue(r.in.Path, f, fields)
			if r.records.SetMissing(i, value, underGoName); value != nil {
				r.fields.Supply(i)
			}
		}
	}
	r.form, r.around, r.Lines = formOf(r.span.Head, r.opener == '['), r.around[:0], false
	r.reading, r.counted = r.span.From < r.span.To, r.offset()
	if r.reading && r.span.From > 0 {
		r.reading, err = r.begin()
		r.counted = r.offset() // the range before this one counts what was skipped
	} else if r.reading {
		r.counted = 0 // with a byte order mark
	}
	return err
}

// fill reads records until one has needed another chunk, the batch is large, or the range ends.
func (r *reader) fill() (err error) {
	for chunks := r.chunks; r.reading && r.chunks == chunks && (r.held < batchBytes || r.records.Len() < max(r.rows, 1)); {
		if r.nextLine() {
			err = r.read()
		} else if r.reading, err = r.seek(); r.reading {
			err = r.read()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// read adds the record at the current offset to the batch, or quarantines it.
func (r *reader) read() error {
	if r.partial() {
		if err := r.complete(); err != nil && exec.DamageOf(err) == nil { // the record may end before the damage
			return err
		}
	}
	for {
		end, err := r.records.Read(&r.Text, r.at)
		if err == nil {
			if end < r.end && (r.Bytes[end] == '\n' || len(r.around) > 0) {
				return r.accept(end)
			}
			next, at := r.sequel(end)
			if next == lineEnd || next == another && !r.mayBeElement(end, at) || r.recordEnd() == end {
				return r.accept(end)
			}
			r.records.Drop()
			err = r.Invalid(at, "something follows the record in its line")
		}
		wrong, ok := errors.AsType[*jsontext.Error](err)
		if !ok {
			return r.withAdvice(err)
		}
		switch {
		case r.Lines && (!r.partial() || len(r.rest()) > r.blocks.MaxLine || bytes.Contains(r.rest(), newline)):
			return r.skipLine(r.span.To)
		case r.Lines:
			end = tooEarly
		case len(r.around) > 0:
			end = r.elementEnd()
		default:
			end = r.recordEnd()
		}
		most := r.blocks.MaxLine + runBytes
		switch {
		case end >= 0:
			return r.quarantine(end, wrong)
		case end == ambiguous && r.sample: // the task that reads this range reports it
			return r.skipLine(r.span.To)
		case end == ambiguous:
			return r.errorAt(r.offset(), fmt.Errorf("%w; the text does not show where the broken record ends, so it can't be quarantined: repair the file", wrong))
		case len(r.rest()) > most:
			if end, known := r.linesEnd(r.at); known && r.fresh && len(r.around) == 0 && !r.form.whole && !r.spansLines(r.at, end) {
				return r.quarantine(end, wrong) // the long line may be the next one
			}
			return r.tooLong()
		}
		if err := r.extend(min(2*len(r.rest()), most)); err != nil {
			return r.withAdvice(err)
		}
	}
}

// complete extends the window if the record at the current offset is probably not all in it, which saves parsing it in vain.
// One that begins its line usually ends with it. Others are usually as long as the last one.
func (r *reader) complete() error {
	if r.fresh && len(r.around) == 0 {
		return r.extendLine(min(max(usualLineBytes, 4*r.previous), r.blocks.MaxLine))
	}
	if len(r.rest()) < r.previous {
		return r.extend(r.previous + r.previous/8)
	}
	return nil
}

// accept moves past the record that was added to the batch.
func (r *reader) accept(end int) error {
	if end-r.at > r.blocks.MaxLine {
		r.records.Drop()
		return r.tooLong()
	}
	r.previous = end - r.at
	if !r.hadRecord {
		r.noteFirst()
	}
	r.starts = append(r.starts, r.offset())
	r.consume(end)
	return nil
}

// withAdvice adds advice to the error about a record that is too large.
func (r *reader) withAdvice(err error) error {
	if fault.ClassOf(err) != fault.User || exec.DamageOf(err) != nil {
		return err
	}
	return fmt.Errorf("%w%s", err, r.advice())
}

// advice names the option that reads the array within the value at the current offset, if it has one.
func (r *reader) advice() string {
	inner := r.LargestArray(r.at)
	if inner == nil {
		return ""
	}
	var path []string
	for _, name := range append(r.path[:len(r.path):len(r.path)], inner...) {
		path = append(path, fmt.Sprintf("%.*q", maxNameBytes, name))
	}
	return fmt.Sprintf("; if the records are the elements of the array %s, read them with the option jsonio.RecordsAt(%s)", path[len(path)-1], strings.Join(path, ", "))
}

// quarantine skips the record that ends at an offset of the window, which can't be read.
func (r *reader) quarantine(end int, wrong *jsontext.Error) error {
	if end-r.at > r.blocks.MaxLine {
		return r.tooLong()
	}
	record := bytes.TrimRight(r.Bytes[r.at:end], spaces)
	if len(r.around) == 0 {
		wrong = r.alone(record, wrong)
	}
	if wrong.Missing && !r.hadRecord && !strings.ContainsAny(wrong.Field, ".[") {
		wrong.Why += r.advice()
	}
	err := r.fail(r.offset(), bytes.TrimRight(record, spaces+","), wrong)
	r.consume(end)
	return err
}

// alone returns what is wrong with a record by itself. The first attempt may have run into the lines after it.
func (r *reader) alone(record []byte, first *jsontext.Error) *jsontext.Error {
	t := jsontext.Text{Bytes: append(bytes.Clone(record), '\n'), Lines: r.fresh && !bytes.Contains(record, newline)}
	_, err := r.records.Read(&t, 0)
	if err == nil {
		r.records.Drop()
	}
	if wrong, ok := errors.AsType[*jsontext.Error](err); ok {
		return wrong
	}
	return first
}

// fail returns the error for a record at an offset of the file's text, or nil if it was quarantined.
func (r *reader) fail(offset int64, record []byte, wrong *jsontext.Error) error {
	if quarantined, err := r.reject(r.in.Path, offset, record, wrong); err != nil || quarantined {
		return err
	}
	return r.errorAt(offset, fmt.Errorf("%w (--max-failed-records quarantines such records)", wrong))
}

// errorAt adds the file and the line to an error.
func (r *reader) errorAt(offset int64, wrong error) error {
	in, isLine := r.in, r.fresh && len(r.around) == 0
	where := input.Position(in.Path, offset)
	err := r.do(func() error {
		line, err := input.LineAt(r.ctx, in, offset, r.alive)
		if err == nil && isLine {
			where = fmt.Sprintf("%s line %d", in.Path, line)
		} else if err == nil {
			where = fmt.Sprintf("%s line %d (byte %d)", in.Path, line, offset)
		}
		return err
	})
	if err != nil && r.ctx.Err() != nil {
		return err
	}
	// If the file could not be read again, the record is still the more useful error.
	return fault.WithClass(fault.User, fmt.Errorf("%s, %w", where, wrong))
}

// reserveColumn takes the memory for a column's buffer.
func (r *reader) reserveColumn(bytes int) error {
	r.held += bytes
	if missing := r.hold.Grow(r.held); missing > 0 {
		return r.hold.Await(missing, input.Position(r.in.Path, r.offset())+": to read the record")
	}
	return nil
}

// BytesRead returns the size of the text read so far.
func (r *reader) BytesRead() int64 { return r.bytes }

// Position returns the file and offset of a record of the last batch. In a compressed file, the offset is that in the
// text.
func (r *reader) Position(row int) string { return input.Position(r.Place(row)) }

// Place is like Position, but returns the file and the offset separately.
func (r *reader) Place(row int) (file string, offset int64) { return r.in.Path, r.starts[row] }

// Print writes records as JSON, with the members that their type has.
func (r *reader) Print(rec arrow.Record, to io.Writer) {
	w := newWriter(r.schema, r.scalar, to)
	_ = errors.Join(w.Write(rec), w.Close()) //nolint:errcheck // the text is for a message, which also has the file and the offset
}

// Close waits for a read in progress.
func (r *reader) Close() error {
	r.hold.Release()
	r.joinedHold.Release()
	return r.blocks.Close()
}
