package textio

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// Line is a line of text with its file and offset.
type Line struct {
	File   string `fletch:"file"`   // the absolute path, the URL, or "standard input"
	Offset int64  `fletch:"offset"` // of its first byte; in a compressed file, the offset in the text
	Text   string `fletch:"text"`
}

// lineSchema has the columns of Line without File, which package filename adds.
var lineSchema = arrow.NewSchema([]arrow.Field{
	{Name: "offset", Type: arrow.PrimitiveTypes.Int64},
	{Name: "text", Type: arrow.BinaryTypes.String},
}, nil)

// lineReader adds their offsets to the lines of a reader.
type lineReader struct{ *reader }

// Next returns the lines of one block.
func (r lineReader) Next() (arrow.Record, error) {
	rec, err := r.reader.Next()
	if err != nil {
		return nil, err
	}
	offsets := make([]int64, rec.NumRows())
	for row := range offsets {
		_, offsets[row] = r.Place(row)
	}
	data := array.NewData(arrow.PrimitiveTypes.Int64, len(offsets), []*memory.Buffer{
		nil, memory.NewBufferBytes(arrow.Int64Traits.CastToBytes(offsets)),
	}, nil, 0, 0)
	return array.NewRecord(lineSchema, []arrow.Array{array.NewInt64Data(data), rec.Column(0)}, rec.NumRows()), nil
}
