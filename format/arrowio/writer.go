package arrowio

import (
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"fletch/fault"
	"fletch/format/internal/arrowconv"
	"fletch/format/internal/writecheck"
	"fletch/format/sink"
)

const writeOp = "arrowio.Write"

// AsBytes writes a column of strings as binary instead of utf8, which must be valid UTF-8. Read takes either into a string. A nested column is
// named with dots, as in "user.name" or, for a slice of KV, "labels.key". The elements of a slice have its name.
func AsBytes(column string) sink.Option { return writecheck.UTF8.Waive(writeOp, column) }

// writer writes batches of one schema as a file.
type writer struct {
	schema *arrow.Schema // of the file
	file   *ipc.FileWriter
	check  func(arrow.Record) // warns of values that other programs refuse
}

func newWriter(schema *arrow.Schema, out io.Writer) (*writer, error) {
	w := &writer{schema: arrowconv.ExportSchema(schema), check: func(arrow.Record) {}}
	var err error
	w.file, err = ipc.NewFileWriter(&position{Writer: out}, ipc.WithSchema(w.schema))
	return w, err
}

func (w *writer) Write(rec arrow.Record) error {
	if rec.NumRows() == 0 { // the library fails on empty columns of strings
		return nil
	}
	w.check(rec)
	rec, err := arrowconv.Export(rec, w.schema)
	if err != nil {
		return fault.WithClass(fault.User, err)
	}
	defer rec.Release()
	return w.file.Write(rec)
}

// Close writes the end of the file.
func (w *writer) Close() error { return w.file.Close() }

// position tells the library how much it has written. It does not ask for anything else.
type position struct {
	io.Writer
	at int64
}

func (p *position) Write(b []byte) (int, error) {
	n, err := p.Writer.Write(b)
	p.at += int64(n)
	return n, err
}

func (p *position) Seek(offset int64, whence int) (int64, error) {
	if offset != 0 || whence != io.SeekCurrent {
		return 0, errors.New("an output can't be written anywhere but at its end")
	}
	return p.at, nil
}
