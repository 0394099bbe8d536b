package textio

import (
	"bytes"
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/flat"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/internal/base/files/content"
	"fletch/internal/base/plan"
)

var newline = []byte{'\n'}

// schema is the schema of records of type string.
var schema = arrow.NewSchema([]arrow.Field{{Name: "value", Type: arrow.BinaryTypes.String}}, nil)

// reader returns the lines of a split, one batch for each block.
type reader struct {
	lines *lines.Reader
	err   error // the error that ended Next
	bytes int64 // of the lines so far

	// Where the rows of the last batch begin: at last.Start + starts[row] in last.In.Path.
	last   lines.Block
	starts []uint32
}

func newReader(ctx context.Context, files []plan.FileRange, maxLine int, m input.Memory, s input.Start[lines.Block]) *reader {
	return &reader{lines: lines.NewReader(files, lines.Config{
		Context: ctx, Chunk: lines.ChunkBytes, MaxLine: min(maxLine, lines.MaxLineLimit), Memory: m, Start: s,
	})}
}

// Next returns the lines of one block.
func (r *reader) Next() (arrow.Record, error) {
	for r.err == nil {
		if r.last, r.err = r.lines.Next(); r.err != nil {
			break
		}
		var rec arrow.Record
		if rec, r.err = r.batch(r.last.Text); r.err == nil && rec.NumRows() > 0 {
			return rec, nil
		}
	}
	return nil, r.err
}

// batch turns the lines in buf into an Arrow column without copying them to another buffer. It removes the line ends in
// place, and the rest is the column's data. User code may keep strings of the column, so neither buffer is ever reused.
func (r *reader) batch(buf []byte) (arrow.Record, error) {
	rows := bytes.Count(buf, newline)
	if buf[len(buf)-1] != '\n' {
		rows++
	}
	offsets := make([]int32, rows+1)
	r.starts = slices.Grow(r.starts[:0], rows)[:rows]
	from, to := 0, 0
	for row := 0; row < rows; {
		r.starts[row] = uint32(from)
		line := buf[from:]
		if i := bytes.IndexByte(line, '\n'); i >= 0 {
			line = line[:i]
		}
		from += len(line) + 1
		if n := len(line) - 1; n >= 0 && line[n] == '\r' {
			line = line[:n]
		}
		if len(line) > r.lines.MaxLine {
			if err := r.rejectLong(row, buf[r.starts[row]:from-1]); err != nil {
				return nil, err
			}
			rows--
			continue
		}
		if len(line) >= len(content.Mark) && line[0] == content.Mark[0] && string(line[:len(content.Mark)]) == content.Mark {
			line = line[len(content.Mark):] // concatenated files may each begin with a mark
		}
		to += copy(buf[to:], line)
		row++
		offsets[row] = int32(to)
	}
	r.bytes += int64(len(buf))
	return array.NewRecord(schema, []arrow.Array{flat.StringColumn(offsets[:rows+1], buf[:to:to])}, int64(rows)), nil
}

// rejectLong quarantines the line that would have been a row, or returns its error.
func (r *reader) rejectLong(row int, line []byte) error {
	if r.lines.Long == nil {
		return lines.TooLong(r.Position(row), r.lines.MaxLine)
	}
	file, offset := r.Place(row)
	long := input.NewLong(file, offset, line, r.lines.MaxLine)
	long.Bytes = int64(len(line))
	return r.lines.Long(long)
}

// BytesRead returns the size of the lines read so far, with their line ends.
func (r *reader) BytesRead() int64 { return r.bytes }

// Position returns the file and offset of a line of the last batch. In a compressed file, the offset is that in the
// text.
func (r *reader) Position(row int) string { return input.Position(r.Place(row)) }

// Place is like Position, but returns the file and the offset separately.
func (r *reader) Place(row int) (file string, offset int64) {
	return r.last.In.Path, r.last.Start + int64(r.starts[row])
}

// Close waits for a read in progress.
func (r *reader) Close() error { return r.lines.Close() }
