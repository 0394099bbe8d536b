package protoio

import (
	"encoding/binary"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/lines"
)

// writer writes the batches of a wireForm.
type writer struct{ *lines.Writer }

func newWriter(out io.Writer) *writer { return &writer{lines.NewWriter(out, nil)} }

func (w *writer) Write(rec arrow.Record) error {
	messages := rec.Column(0).(*array.String)
	return w.Batch(messages.Len(), func(dst []byte, row int) ([]byte, error) {
		message := messages.Value(row)
		return append(binary.AppendUvarint(dst, uint64(len(message))), message...), nil
	})
}
