package jsonio

import (
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
)

// writer writes batches of one schema.
type writer struct {
	*lines.Writer
	field  arrow.Field // of a whole record
	scalar bool
	record jsontext.Encoder
}

// newWriter returns a writer of objects, or of the bare values of the one column if scalar is set.
func newWriter(schema *arrow.Schema, scalar bool, out io.Writer) *writer {
	field := jsontext.RecordField(schema, scalar)
	return &writer{Writer: lines.NewWriter(out, nil), field: field, scalar: scalar, record: jsontext.Compile(field)}
}

func (w *writer) Write(rec arrow.Record) error {
	if w.scalar {
		w.record.Reset(rec.Column(0))
	} else {
		objects := array.RecordToStructArray(rec)
		defer objects.Release()
		w.record.Reset(objects)
	}
	return w.Batch(int(rec.NumRows()), w.line)
}

func (w *writer) line(dst []byte, row int) ([]byte, error) {
	dst, err := w.record.Append(dst, row)
	return append(dst, '\n'), err
}
