package input

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"fletch/engine"
	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/files/content"
	"fletch/internal/base/plan"
)

// Verify is the engine.Source.Verify of text: it decompresses a file that is compressed, up to its end or
// to the first gzip member that ends after StoppedBy.
func Verify(t *engine.Task, in plan.FileRange) (err error) {
	if in.Plain || in.Offset > 0 {
		return nil
	}
	c := t.Coroutine()
	f, err := coro.Join(c, coro.Go(c, func() (*File, error) { return Open(t.Context(), in) }))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	hold, buf := NewHold(t), bufpool.Unzeroed(headBytes)
	defer hold.Release()
	err = hold.Await(hold.Grow(f.Window()), in.Path+": to decompress it")
	for eof := f.text == nil || f.text.packed == content.Uncompressed; !eof && err == nil; t.Alive() {
		eof, err = coro.Join(c, coro.Go(c, func() (bool, error) {
			_, eof, err := f.Fill(buf)
			passed := in.StoppedBy > 0 && f.text.verified.stored >= in.StoppedBy
			return eof || passed, cmp.Or(context.Cause(t.Context()), err)
		}))
	}
	return err
}

// Long is a record that exceeds the limit for lines.
type Long struct {
	File          string
	Offset, Bytes int64
	head          []byte
}

// longHeadBytes is how much of it the quarantine shows.
const longHeadBytes = 1 << 10

// NewLong returns the record at an offset, without its size. text is its beginning, and has more than maxLine bytes.
func NewLong(file string, offset int64, text []byte, maxLine int) *Long {
	return &Long{File: file, Offset: offset, head: bytes.Clone(text[:min(maxLine, longHeadBytes)])}
}

// RejectLong returns the function that quarantines a long record, or nil if the task quarantines nothing.
func RejectLong(t *engine.Task) func(*Long) error {
	if !t.Quarantines() {
		return nil
	}
	return func(l *Long) error {
		why := fmt.Errorf("the record is longer than %d bytes: raise --max-line if it is correct", t.MaxLine())
		_, err := t.Reject(l.File, l.Offset, l.head, &exec.LongRecord{Bytes: l.Bytes, Err: why})
		return err
	}
}
