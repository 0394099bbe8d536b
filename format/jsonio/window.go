package jsonio

import (
	"bytes"

	"fletch/format/internal/input"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/lines"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/plan"
)

// window is the part of a file's text that is being read. It is usually one chunk of the file. If a record continues in the
// next chunks, extend joins them.
type window struct {
	// Text.Bytes is the text up to end, and a newline if that does not end with one.
	jsontext.Text
	at, end int    // at is the first byte that has not been read
	base    int64  // where Bytes begins in the file's text
	last    bool   // the file ends at end
	tail    []byte // up to lines.BeforeBytes that precede Bytes

	fresh  bool // only spaces precede at in its line
	indent int  // how many spaces that line begins with

	in   plan.FileRange
	span lines.Range

	blocks     *lines.Reader
	chunks     int    // how many have been read
	onRead     func() // called for each of them
	joined     []byte // the buffer of extend
	joinedHold *input.Hold
	failed     error // of the next chunk
}

// open moves to the next file, or returns io.EOF.
func (w *window) open() error {
	b, err := w.nextChunk()
	if err != nil {
		return err
	}
	w.in, w.span, w.base, w.tail, w.fresh, w.indent = b.In, b.Range, b.Start, w.tail[:0], true, 0
	w.set(b.Text)
	return nil
}

func (w *window) nextChunk() (lines.Block, error) {
	if w.failed != nil {
		return lines.Block{}, w.failed
	}
	b, err := w.blocks.Next()
	w.last, w.failed = b.Last, err
	w.chunks++
	w.onRead()
	return b, err
}

func (w *window) set(text []byte) {
	w.at, w.end = 0, len(text)
	if len(text) == 0 || text[len(text)-1] != '\n' {
		text = append(text, '\n')
	}
	w.Bytes = text
}

// offset returns where at is in the file's text.
func (w *window) offset() int64 { return w.base + int64(w.at) }

// rest returns the text that has not been read.
func (w *window) rest() []byte { return w.Bytes[w.at:w.end] }

// partial reports whether the window ends within a line that goes on.
func (w *window) partial() bool { return w.end < len(w.Bytes) && !w.last }

// before returns the lines.BeforeBytes that precede at, or as many as have been read.
func (w *window) before() []byte {
	if w.at >= lines.BeforeBytes {
		return w.Bytes[w.at-lines.BeforeBytes : w.at]
	}
	tail := w.tail[max(len(w.tail)+w.at-lines.BeforeBytes, 0):]
	return append(tail[:len(tail):len(tail)], w.Bytes[:w.at]...)
}

// drop forgets the text before at. The caller sets the new text.
func (w *window) drop() {
	w.tail = append(w.tail[:0], w.before()...)
	w.base = w.offset()
}

// ensure moves on to the next chunk if all of this one has been read. It returns false at the end of the file.
func (w *window) ensure() (bool, error) {
	for w.at == w.end {
		if w.last {
			return false, nil
		}
		w.drop()
		w.shrink(0)
		b, err := w.nextChunk()
		if err != nil {
			return false, err
		}
		w.set(b.Text)
	}
	return true, nil
}

// skipSpace moves to the next byte that is not a space. It returns false at the end of the file.
func (w *window) skipSpace() (bool, error) {
	for {
		for ; w.at < w.end; w.at++ {
			switch w.Bytes[w.at] {
			case '\n':
				w.fresh, w.indent = true, 0
			case ' ', '\t', '\r':
				if w.fresh {
					w.indent++
				}
			default:
				return true, nil
			}
		}
		if ok, err := w.ensure(); !ok {
			return false, err
		}
	}
}

// consume moves to an offset of the window, past something that is not a space.
func (w *window) consume(to int) { w.at, w.fresh = to, false }

// skipLine moves to the beginning of the next line, but reads no chunk that begins at limit or later.
func (w *window) skipLine(limit int64) error {
	for {
		if n := bytes.IndexByte(w.rest(), '\n'); n >= 0 {
			w.at, w.fresh, w.indent = w.at+n+1, true, 0
			return nil
		}
		if w.consume(w.end); w.offset() >= limit {
			return nil
		}
		if ok, err := w.ensure(); !ok {
			return err
		}
	}
}

// skipValue moves past a value of any size, without checking it.
func (w *window) skipValue() error {
	var b brackets
	for {
		if n := b.end(w.rest()); n >= 0 {
			w.consume(w.at + n)
			return nil
		}
		w.consume(w.end)
		if ok, err := w.ensure(); !ok {
			return err
		}
	}
}

// extend adds a chunk to the text that has not been read, and then more until it has want bytes, if memory allows. The file
// must not end at the window's end.
func (w *window) extend(want int) error {
	rest := w.rest()
	room := w.room()
	w.shrink(max(want, len(rest)) + room)
	if want+room > cap(w.joined) {
		if err := w.joinedHold.Expect(want + room); err != nil {
			return err
		}
	}
	if w.joinedHold.Grow(want+room) > 0 {
		want = len(rest) + len(rest)/8
	}
	if err := w.reserve(max(want, len(rest)) + room); err != nil {
		return err
	}
	w.drop()
	w.joined = append(w.joined[:0], rest...)
	defer func() { w.set(w.joined) }()
	for first := true; first || len(w.joined) < want && !w.last; first = false {
		b, err := w.nextChunk()
		if err != nil && !first { // it comes again, after the records before it
			return nil
		}
		if err == nil {
			err = w.reserve(len(w.joined) + len(b.Text) + 1)
		}
		if err != nil {
			return err
		}
		w.joined = append(w.joined, b.Text...)
	}
	return nil
}

// extendLine extends the window to the end of the current line, but not beyond most bytes, and only if memory allows.
func (w *window) extendLine(most int) error {
	for searched := 0; w.partial() && len(w.rest()) < most && bytes.IndexByte(w.rest()[searched:], '\n') < 0; {
		searched = len(w.rest())
		if size := searched + w.room(); size > cap(w.joined) {
			if err := w.joinedHold.Expect(2 * size); err != nil || w.joinedHold.Grow(2*size) > 0 {
				return err
			}
			w.joined = bufpool.Unzeroed(2 * size)[:0]
		}
		if err := w.extend(0); err != nil {
			return err
		}
	}
	return nil
}

// room is enough for a chunk.
func (w *window) room() int { return 2 * w.blocks.Chunk }

// reserve makes room for size bytes in joined.
func (w *window) reserve(size int) error {
	if size <= cap(w.joined) {
		return nil
	}
	if err := w.joinedHold.Await(w.joinedHold.Grow(size), input.Position(w.in.Path, w.offset())+": to read the record"); err != nil {
		return err
	}
	w.joined = append(bufpool.Unzeroed(size)[:0], w.joined...)
	return nil
}

// shrink lets go of a buffer that an earlier record has made much larger than size.
func (w *window) shrink(size int) {
	if cap(w.joined) > 4*max(size, 4*lines.ChunkBytes) {
		w.joined = nil
		w.joinedHold.Release()
	}
}
