package mask

import (
	"io"
	"strings"
)

// Writer masks a stream, in which a secret may be split across writes. It holds back the end of an unfinished line only
// if that is part of a secret, so prompts and progress appear at once. One goroutine may use it at a time.
type Writer struct {
	mask *Mask
	to   io.Writer
	tail string // the end of the stream, unmasked
	held int    // bytes at the end of the tail that were not passed on
}

// Writer returns a writer that passes the masked stream on to w. Call Flush once, at the end of the stream.
func (m *Mask) Writer(w io.Writer) *Writer { return &Writer{mask: m, to: w} }

func (w *Writer) Write(p []byte) (int, error) {
	if w.mask == nil {
		return w.to.Write(p)
	}
	text := w.tail + string(p)
	hold := min(fragmentBytes-1, len(text)-strings.LastIndexByte(text, '\n')-1)
	for !strings.Contains(w.mask.forms, text[len(text)-hold:]) {
		hold--
	}
	return len(p), w.pass(text, hold)
}

// Flush passes on the bytes that are held back.
func (w *Writer) Flush() error {
	if w.held == 0 {
		return nil
	}
	return w.pass(w.tail, 0)
}

// pass writes what is new in a text that begins with the tail, except for its last hold bytes.
func (w *Writer) pass(text string, hold int) error {
	from, to := len(w.tail)-w.held, len(text)-hold
	w.tail, w.held = text[max(0, to-fragmentBytes):], hold
	_, err := io.WriteString(w.to, Replace(text[:to], w.mask.find(text), from))
	return err
}
