package parquet

import (
	"encoding/binary"
	"errors"

	"fletch/internal/base/data/bufpool"
)

// Window decompresses a page of Snappy as it is read. Some writers put a whole column chunk into a page. In pieces, that stays in the processor's
// cache, takes little memory, and is not decompressed beyond the last row that is needed.
type Window struct {
	block      snappyBlock
	size, done int    // of the page, and how much of it was decompressed
	buf        []byte // the last bytes of these
	at         int    // the first unread one
	kept       bool   // buf must not change any more
	hold       func(bytes int) error
	held       int
}

// history is how far back a copy reaches in the blocks of nearly all encoders. If one reaches further, the page is decompressed as a whole.
const history = 64 << 10

// Windowed reports whether a page is worth reading through a Window.
func Windowed(codec Codec, size int) bool { return vectors && codec == Snappy && size > 4*history }

// Reset begins a page. Hold takes more memory for it, which the caller releases after the page.
func (w *Window) Reset(src []byte, size int, hold func(bytes int) error) error {
	declared, s := binary.Uvarint(src)
	if s <= 0 || declared != uint64(size) {
		return decompressError(errSize)
	}
	*w = Window{block: snappyBlock{src: src, s: s, size: size}, size: size, buf: w.buf[:0], kept: w.kept, hold: hold, held: cap(w.buf)}
	return hold(w.held)
}

func decompressError(err error) error {
	return Damagef("a page can't be decompressed (%v): %w", Snappy, err)
}

// left returns the number of unread bytes.
func (w *Window) left() int { return w.size - w.done + len(w.buf) - w.at }

// Peek returns at least n unread bytes, or all. They are valid until the next call.
func (w *Window) Peek(n int) ([]byte, error) {
	missing := min(n, w.left()) - (len(w.buf) - w.at)
	if missing <= 0 {
		return w.buf[w.at:], nil
	}
	more := min(missing+elementBytes, w.size-w.done)
	if err := w.makeRoom(more); err != nil {
		return nil, err
	}
	end, err := w.block.decode(w.buf[:len(w.buf)+more], len(w.buf), w.done+more == w.size)
	if errors.Is(err, errFar) {
		w.at, w.buf = w.size-w.left(), nil
		if w.buf, err = w.allocate(w.size); err != nil {
			return nil, err
		}
		w.done, end, err = 0, w.size, unsnappy(w.buf[:w.size], w.block.src)
	}
	if err != nil {
		return nil, decompressError(err)
	}
	w.done, w.buf = w.done+end-len(w.buf), w.buf[:end]
	return w.buf[w.at:], nil
}

// makeRoom lets n more bytes follow those that are still needed.
func (w *Window) makeRoom(n int) (err error) {
	if !w.kept && cap(w.buf)-len(w.buf) >= n+spareBytes {
		return nil
	}
	from, buf := min(w.at, max(len(w.buf)-history, 0)), w.buf[:0]
	if size := len(w.buf) - from + min(max(n, history), w.size-w.done) + spareBytes; w.kept || cap(buf) < size {
		if buf, err = w.allocate(size + n/32); err != nil {
			return err
		}
	}
	w.buf, w.at, w.kept = append(buf, w.buf[from:]...), w.at-from, false
	return nil
}

func (w *Window) allocate(size int) ([]byte, error) {
	if err := w.hold(max(size-w.held, 0)); err != nil {
		return nil, err
	}
	w.held = max(w.held, size)
	buf := bufpool.Get(size)[:0]
	more := max(cap(buf)-w.held, 0)
	w.held += more
	return buf, w.hold(more)
}

// Discard skips bytes that Peek has returned.
func (w *Window) Discard(n int) { w.at += n }

// Spare returns the memory to which nothing refers once the window is no longer used.
func (w *Window) Spare() []byte {
	if w.kept {
		return nil
	}
	return w.buf
}
