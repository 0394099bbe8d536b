package jsonio

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/format/internal/dirs"
	"fletch/format/internal/input"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
)

// batchBytes is the total size of columns at which a batch is full.
const batchBytes = 4 << 20

// settings are what a reader needs from its task.
type settings struct {
	ctx     context.Context
	maxLine int  // the longest record, in bytes
	sample  bool // see engine.Task.Sampled
	memory  input.Memory
	start   input.Start[lines.Block]
	do      func(f func() error) error // runs f, which may block
	alive   func()                     // see engine.Task.Alive
	reject  func(file string, offset int64, record []byte, why error) (quarantined bool, err error)
}

// reader returns the records of a split. It reads the next block of text while the task works on the current one.
type reader struct {
	*settings
	blocks  *lines.Reader
	schema  *arrow.Schema
	scalar  bool
	records *jsontext.Records

	block lines.Block
	text  jsontext.Text // of the block
	at    int           // where the next record begins in the text
	array bool          // the file is one array, whose end has not been reached

	starts []uint32    // where the batch's rows begin in the block
	hold   *input.Hold // the memory of the batch
	held   int         // what its columns have allocated
	rows   int         // of the last batch; the columns begin with room for as many
	bytes  int64       // of the text so far
	err    error       // the error that ended Next
}

// newReader returns a reader of objects, or of the bare values of the one column if scalar is set.
func newReader(files []plan.FileRange, schema *arrow.Schema, scalar bool, s *settings) *reader {
	r := &reader{settings: s, schema: schema, scalar: scalar, hold: input.NewHold(s.memory)}
	r.records = jsontext.NewRecords(schema, scalar, r.reserve)
	c := lines.Config{
		Context: s.ctx, Chunk: lines.ChunkBytes, MaxLine: min(s.maxLine, lines.MaxLineLimit), Memory: s.memory, Start: s.start, Sample: s.sample,
	}
	if mayBeMultiline(schema, scalar) {
		c.Records = cutterOf
	}
	r.blocks = lines.NewReader(files, c)
	return r
}

// Next returns the records of one block, or a part of them if they are large.
func (r *reader) Next() (arrow.Record, error) {
	if r.err != nil {
		return nil, r.err
	}
	rec, err := r.next()
	r.err = err
	return rec, err
}

func (r *reader) next() (arrow.Record, error) {
	r.hold.Release()
	r.held, r.starts = 0, r.starts[:0]
	for {
		if r.at == len(r.text.Bytes) {
			if err := r.nextBlock(); err != nil {
				return nil, err
			}
		}
		if err := r.fill(); err != nil {
			return nil, err
		}
		if r.records.Len() > 0 {
			r.rows = r.records.Len()
			return r.records.Take(), nil
		}
	}
}

// setMissing makes a file's directory names supply the fields that its records lack.
func (r *reader) setMissing(path string) {
	if r.scalar || r.block.In.Path == path {
		return
	}
	for i, f := range r.schema.Fields() {
		r.records.SetMissing(i, dirs.JSON(path, f))
	}
}

func (r *reader) nextBlock() error {
	b, err := r.blocks.Next()
	if err != nil {
		return err
	}
	r.setMissing(b.In.Path)
	r.array = r.array && !r.block.Last
	r.block, r.at = b, 0
	r.bytes += int64(len(b.Text))
	text, last := b.Text, len(b.Text)-1
	switch {
	case text[last] == '\n':
	case b.Cut && text[last] == ',':
		text[last] = '\n'
	case b.Last:
		text = append(text, '\n')
	default: // the next block is being made from what follows
		if err := r.reserve(len(text) + 1); err != nil {
			return err
		}
		text = append(bytes.Clone(text), '\n')
	}
	r.text.Bytes, r.text.Lines = text, !b.Cut
	return nil
}

// fill reads records until the block ends or the batch is large.
func (r *reader) fill() error {
	for r.at < len(r.text.Bytes) && (r.held < batchBytes || r.records.Len() < r.rows) {
		start := r.text.Space(r.at)
		if c := r.text.Bytes[start]; c == '\n' || r.block.Cut && r.isBetween(c) {
			r.at = start + 1
			continue
		}
		next, err := r.records.Read(&r.text, start)
		if err != nil {
			if err := r.quarantine(start, err); err != nil {
				return err
			}
			continue
		}
		if next-start > r.blocks.MaxLine {
			return lines.TooLong(input.Position(r.block.In.Path, r.block.Start+int64(start)), r.blocks.MaxLine)
		}
		r.starts = append(r.starts, uint32(start))
		r.at = next
	}
	if r.at == len(r.text.Bytes) && r.block.Last && r.array && !r.sample {
		r.array = false
		return r.fail(r.at-1, r.at-1, &jsontext.Error{Why: "the file ends within its array: it was probably truncated, so write it again"})
	}
	return nil
}

// isBetween reports whether a character is not part of a record, but of the array around the records.
func (r *reader) isBetween(c byte) bool {
	switch {
	case c == '[' && !r.array, c == ']' && r.array:
		r.array = !r.array
		return true
	}
	return c == ','
}

// quarantine skips the record at an offset of the text, which can't be read.
func (r *reader) quarantine(start int, err error) error {
	wrong, ok := errors.AsType[*jsontext.Error](err)
	if !ok {
		return err
	}
	rest := r.text.Bytes[start:]
	end := bytes.IndexByte(rest, '\n')
	if r.block.Cut {
		end = r.recordEnd(rest)
	}
	r.at = start + end
	if r.block.Guess {
		return nil
	}
	return r.fail(start, r.at, wrong)
}

// recordEnd returns the length of a record that may span several lines and can't be read.
func (r *reader) recordEnd(text []byte) int {
	c := cutter{array: r.array}
	if r.array {
		c.depth = 1
	}
	switch n := c.Next(text); {
	case n == 0:
		return len(text) - 1
	case text[n-1] == ',' || r.array && text[n-1] == ']':
		return n - 1
	default:
		return n
	}
}

// fail returns the error for a part of the text, or nil if it was quarantined.
func (r *reader) fail(from, to int, wrong *jsontext.Error) error {
	path, offset := r.block.In.Path, r.block.Start+int64(from)
	if quarantined, err := r.reject(path, offset, bytes.TrimRight(r.text.Bytes[from:to], " \t\r\n,"), wrong); err != nil || quarantined {
		return err
	}
	where := input.Position(path, offset)
	err := r.do(func() error {
		line, err := input.LineAt(r.ctx, r.block.In, offset, r.alive)
		if err == nil && r.block.Cut {
			where = fmt.Sprintf("%s line %d (byte %d)", path, line, offset)
		} else if err == nil {
			where = fmt.Sprintf("%s line %d", path, line)
		}
		return err
	})
	if err != nil && r.ctx.Err() != nil {
		return err
	}
	// If the file could not be read again, the record is still the more useful error.
	return fault.WithClass(fault.User, fmt.Errorf("%s, %w (--max-failed-records quarantines such records)", where, wrong))
}

// reserve takes the memory for a column's buffer.
func (r *reader) reserve(bytes int) error {
	r.held += bytes
	if missing := r.hold.Grow(r.held); missing > 0 {
		return r.hold.Await(missing, input.Position(r.block.In.Path, r.block.Start+int64(r.at))+": to read the record")
	}
	return nil
}

// BytesRead returns the size of the text read so far.
func (r *reader) BytesRead() int64 { return r.bytes }

// Position returns the file and offset of a record of the last batch. In a compressed file, the offset is that in the
// text.
func (r *reader) Position(row int) string { return input.Position(r.Place(row)) }

// Place is like Position, but returns the file and the offset separately.
func (r *reader) Place(row int) (file string, offset int64) {
	return r.block.In.Path, r.block.Start + int64(r.starts[row])
}

// Close waits for a read in progress.
func (r *reader) Close() error {
	r.hold.Release()
	return r.blocks.Close()
}
