package textio

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/flat"
	"fletch/storage"
)

// Line is a line of text with its file and offset.
type Line struct {
	File   string `fletch:"file"`   // the absolute path, the URL, or "standard input"
	Offset int64  `fletch:"offset"` // of its first byte; in a compressed file, the offset in the text
	Text   string `fletch:"text"`
}

// lineSchema is the schema of records of type Line.
var lineSchema = arrow.NewSchema([]arrow.Field{
	{Name: "file", Type: arrow.BinaryTypes.String},
	{Name: "offset", Type: arrow.PrimitiveTypes.Int64},
	{Name: "text", Type: arrow.BinaryTypes.String},
}, nil)

// lineRows is the largest number of lines in a batch of a lineReader. It limits the memory for the repeated file name.
const lineRows = 4096

// lineReader returns the lines of a reader as records of type Line.
type lineReader struct {
	*reader
	rec         arrow.Record // the reader's last batch; nil before the first
	first, next int          // rows of rec; the batch returned last has those from first to before next

	file  string        // the file whose name is in names
	names *array.String // the name, repeated; all batches of a file share it
}

// Next returns lines of one block.
func (r *lineReader) Next() (arrow.Record, error) {
	if r.rec == nil || r.next == int(r.rec.NumRows()) {
		r.rec = nil // so that its block can be collected during the read
		rec, err := r.reader.Next()
		if err != nil {
			return nil, err
		}
		r.rec, r.next = rec, 0
	}
	r.first, r.next = r.next, min(r.next+lineRows, int(r.rec.NumRows()))
	rows := r.next - r.first
	if err := r.repeat(rows); err != nil {
		return nil, err
	}
	offsets := make([]int64, rows)
	for i, start := range r.starts[r.first:r.next] {
		offsets[i] = r.last.Start + int64(start)
	}
	data := array.NewData(arrow.PrimitiveTypes.Int64, rows, []*memory.Buffer{
		nil, memory.NewBufferBytes(arrow.Int64Traits.CastToBytes(offsets)),
	}, nil, 0, 0)
	columns := []arrow.Array{
		array.NewSlice(r.names, 0, int64(rows)), array.NewInt64Data(data), array.NewSlice(r.rec.Column(0), int64(r.first), int64(r.next)),
	}
	return array.NewRecord(lineSchema, columns, int64(rows)), nil
}

// repeat makes names hold the name of the last block's file at least rows times.
func (r *lineReader) repeat(rows int) error {
	if r.names != nil && r.file == r.last.In.Path && r.names.Len() >= rows {
		return nil
	}
	name, err := storage.Absolute(r.last.In.Path)
	if err != nil {
		return err
	}
	offsets := make([]int32, rows+1)
	for i := range offsets {
		offsets[i] = int32(i * len(name))
	}
	r.file, r.names = r.last.In.Path, flat.StringColumn(offsets, bytes.Repeat([]byte(name), rows))
	return nil
}

// Position returns the file and offset of a line of the last batch.
func (r *lineReader) Position(row int) string { return r.reader.Position(r.first + row) }

// Place is like Position, but returns the file and the offset separately.
func (r *lineReader) Place(row int) (file string, offset int64) {
	return r.reader.Place(r.first + row)
}
