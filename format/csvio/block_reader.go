package csvio

import (
	"bytes"
	"context"
	"errors"
	"io"

	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/plan"
)

// settings says how the files of a split are read.
type settings struct {
	*options
	ctx       context.Context
	cells     []*node // the columns wanted of each file
	omitted   string  // a path whose directories name the cells that a file without a header lacks: see findHead
	maxLine   int     // the longest record, in bytes
	sample    bool    // see engine.Task.Sampled
	memory    input.Memory
	start     input.Start[chunk]
	do        func(f func() error) error // runs f, which may block
	alive     func()                     // see engine.Task.Alive
	reject    rejecter                   // see engine.Task.Reject; nil: no record is quarantined
	long      func(*input.Long) error    // nil: a long line is an error
	quoteless *quoteless                 // may be nil
	onEscapes func()                     // is called if a range seems to have escapes; nil: doubt is an error
	onComment func()                     // is called if a comment may be a record; may be nil

	peeked   *peeked // wraps the task's memory
	readSize int     // bytes to read at once
	// lookBack is how many bytes before a range are read first to find the range's first record.
	lookBack int64
}

// blockReader finds the records of file ranges in order, one chunk at a time. It reads the next chunk while the caller
// works on the current one.
type blockReader struct {
	*settings
	scanner *scanner

	bytes      int64            // the size of the records and headers so far
	files      []plan.FileRange // not yet begun
	current    *rangeReader     // of the current file; nil before the first and after the last
	reading    input.Ahead[chunk]
	incomplete bool        // the last text did not hold a whole record
	skipping   *input.Long // the line whose end has not been read yet, or nil
	buf        []byte      // holds rest
	rest       []byte      // the end of the last text: the beginning of a record
	text       *input.Hold // the memory of buf
	ahead      *input.Hold // the memory of the buffer that is being filled
	spare      [][]byte
}

func newBlockReader(files []plan.FileRange, r *settings) *blockReader {
	return &blockReader{
		settings: r, files: files, scanner: newScanner(r, len(r.cells)),
		text: input.NewHold(r.memory), ahead: input.NewHold(r.memory),
	}
}

// block is a chunk, preceded by the unparsed rest of the previous one, with the records found in it.
type block struct {
	in      plan.FileRange
	from    *rangeReader
	guess   bool  // see rangeReader
	head    *head // of the file
	start   int64 // offset of the text
	text    []byte
	end     int        // where the records found in it end
	skipped int        // bytes of long lines before end
	wrong   *badRecord // of the record after them
}

// next returns the next block, or io.EOF. The block is valid until the following call. No block follows one with a bad
// record.
func (b *blockReader) next() (block, error) {
	if b.current == nil {
		b.nextFile()
	}
	for b.current != nil {
		p, err := b.reading.Await()
		if err != nil {
			return block{}, err
		}
		found, err := b.take(p)
		if err != nil || found.end > 0 || found.wrong != nil {
			return found, err
		}
	}
	return block{}, io.EOF
}

// take scans a chunk together with the rest of the text before it, and starts the next read.
func (b *blockReader) take(p chunk) (block, error) {
	s := b.current
	if b.scanner.head != s.head { // the range's first chunk
		b.scanner.begin(s.head)
		b.scanner.isOwn = s.head.isOwn
		b.scanner.leading = b.noHeader && s.in.Offset == 0
		if s.in.Offset == 0 {
			b.bytes += p.start
		}
	}
	found := block{in: s.in, from: s, guess: s.guess, head: s.head}
	var err error
	if found.text, found.start, err = b.joinRest(p); err != nil {
		return block{}, err
	}
	within := !p.last && found.start+int64(len(found.text)) < s.end // the range
	if within && !b.incomplete {
		b.read(b.readSize)
	}
	if err = b.scan(&found, p.last); err != nil {
		return block{}, err
	}
	b.scanner.weighEscapes(found.text, found.end, p.last)
	b.scanner.leading = b.scanner.leading && b.scanner.rows == 0
	b.bytes += int64(found.end)
	b.rest, b.incomplete = found.text[found.end:], found.end == 0
	switch {
	case found.wrong != nil:
	case p.last || found.start+int64(found.end) >= s.end && b.skipping == nil:
		if err := errors.Join(b.checkEscapes(), b.endRange()); err != nil {
			return block{}, err
		}
	case !b.reading.Pending():
		n := input.OverrunBytes
		if within || b.skipping != nil {
			n = b.readSize
		}
		if n, err = b.reserve(n, found.start+int64(found.end)); err != nil {
			return block{}, err
		}
		b.read(n)
	}
	return found, nil
}

// scan finds the records of a block. It skips records that are quarantined.
func (b *blockReader) scan(found *block, last bool) (err error) {
	limit := int(min(int64(len(found.text)), found.from.end-found.start))
	b.scanner.reset()
	for next := 0; ; {
		if b.skipping != nil {
			if next, err = b.skipLong(found, next, last); err != nil {
				return err
			}
		}
		found.end, found.wrong = b.scanner.resume(found.text, next, limit, last)
		switch wrong := found.wrong; {
		case wrong != nil && wrong.next > 0:
			quarantined, err := b.quarantine(found, wrong, wrong.begin, found.text[wrong.begin:min(wrong.next, len(found.text))])
			if err != nil || !quarantined {
				return err
			}
			next = wrong.next
		case wrong != nil && b.long != nil && !found.guess:
			next = wrong.begin
			b.skipping = input.NewLong(found.in.Path, found.start+int64(next), found.text[next:], b.maxLine)
		default:
			return nil
		}
	}
}

// skipLong returns where a block goes on after the long line that has an offset of it. It quarantines the line once that has ended.
func (b *blockReader) skipLong(found *block, at int, last bool) (next int, err error) {
	line, rest, ended := bytes.Cut(found.text[at:], []byte{'\n'})
	found.skipped += len(line)
	if b.skipping.Bytes += int64(len(line)); ended || last {
		err = b.long(b.skipping)
		b.skipping = nil
	}
	return len(found.text) - len(rest), err
}

// reserve returns how much to read after rest, at least n bytes, and takes the memory for it.
func (b *blockReader) reserve(n int, at int64) (int, error) {
	more := input.ReadSize(n, len(b.rest), b.maxLine)
	if b.ahead.Grow(more) == 0 {
		return more, nil
	}
	more = max(n, len(b.rest)/8)
	return more, b.ahead.Await(b.ahead.Grow(more), input.Position(b.current.in.Path, at)+": to read the record")
}

// joinRest returns the rest of the last text followed by that of a chunk, and the offset of both.
func (b *blockReader) joinRest(p chunk) (text []byte, start int64, err error) {
	used, start := b.buf, p.start-int64(len(b.rest))
	b.buf, text = p.buf, p.text
	b.ahead.Release()
	if n := len(b.rest); n > headroom {
		where := input.Position(b.current.in.Path, start)
		if err := b.text.Await(b.text.Grow(n+len(text)), where+": to read the record"); err != nil {
			return nil, 0, err
		}
		b.recycle(p.buf)
		b.buf = bufpool.Unzeroed(n + len(text) + padding)
		text = pad(b.buf[:copy(b.buf, b.rest)+copy(b.buf[n:], text)])
	} else if n > 0 {
		text = p.buf[headroom-n:][:n+len(text)]
		copy(text, b.rest)
	}
	if len(b.buf) <= headroom+b.readSize+padding {
		b.text.Release()
	}
	b.recycle(used)
	return text, start, nil
}

// recycle keeps a buffer for later reads, unless it is large.
func (b *blockReader) recycle(buf []byte) {
	if buf != nil && len(buf) <= headroom+b.readSize+padding {
		b.spare = append(b.spare, buf)
	}
}

// nextFile starts to read the next file, if there is one.
func (b *blockReader) nextFile() {
	b.current = nil
	if len(b.files) > 0 {
		b.current = newRangeReader(b.settings, b.files[0])
		b.files = b.files[1:]
		b.read(b.readSize)
	}
}

// endRange leaves out what remains of the current range, and starts to read the next one.
func (b *blockReader) endRange() error {
	b.reading.Discard()
	b.rest, b.incomplete = nil, false
	err := b.current.close()
	b.nextFile()
	return err
}

// read starts to read about n bytes.
func (b *blockReader) read(n int) {
	var buf []byte
	if last := len(b.spare) - 1; last >= 0 {
		buf, b.spare = b.spare[last], b.spare[:last]
	}
	s := b.current
	b.reading.Begin(b.start, func() (chunk, error) { return s.next(buf, n) })
}

// close waits for a read in progress.
func (b *blockReader) close() (err error) {
	if b.scanner.hidesRecord && b.onComment != nil {
		b.onComment()
	}
	b.files = nil
	if b.current != nil {
		err = b.endRange()
	}
	b.text.Release()
	b.ahead.Release()
	return err
}
