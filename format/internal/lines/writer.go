package lines

import (
	"fmt"
	"io"

	"fletch/fault"
)

// flushBytes is how much text a Writer collects before it writes it.
const flushBytes = 64 << 10

// Writer writes the records of one part as text, in large chunks. Its errors say which record could not be written.
type Writer struct {
	out  io.Writer
	buf  []byte
	rows int64 // in earlier batches
}

// NewWriter returns a Writer whose part begins with head. The Writer takes ownership of head.
func NewWriter(out io.Writer, head []byte) *Writer { return &Writer{out: out, buf: head} }

// Batch writes n records. record appends the text of one record to dst. Its error has the class User, because the data
// causes it.
func (w *Writer) Batch(n int, record func(dst []byte, row int) ([]byte, error)) error {
	for row := range n {
		var err error
		if w.buf, err = record(w.buf, row); err != nil {
			return fault.WithClass(fault.User, fmt.Errorf("record %d of this part: %w", w.rows+int64(row)+1, err))
		}
		if len(w.buf) >= flushBytes {
			if err := w.Close(); err != nil {
				return err
			}
		}
	}
	w.rows += int64(n)
	return nil
}

// Buffered makes the Writer an exec.Buffered.
func (w *Writer) Buffered() int64 { return int64(len(w.buf)) }

// Close writes the collected text.
func (w *Writer) Close() error {
	_, err := w.out.Write(w.buf)
	if w.buf = w.buf[:0]; cap(w.buf) > 32*flushBytes { // after a large record
		w.buf = nil
	}
	return err
}
