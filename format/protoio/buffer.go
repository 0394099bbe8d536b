package protoio

import (
	"cmp"
	"io"
	"math"
	"slices"

	"fletch/engine/exec"
	"fletch/format/internal/input"
	"fletch/format/internal/lines"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/plan"
)

// buffer has the next bytes of a split's current file, in one piece however they were read. It never overwrites them.
type buffer struct {
	chunks *lines.Reader
	hold   *input.Hold // the memory of bytes

	file   plan.FileRange
	span   lines.Range
	end    int64  // messages that begin at this offset or later are not wanted: after a sample, or known damage
	offset int64  // of bytes; in a compressed file, in its plain content
	bytes  []byte // read, and not yet consumed
	ahead  []byte // the rest of the last chunk, which follows bytes
	last   bool   // the file ends with ahead
	err    error  // follows ahead
	total  int64  // consumed of all files
}

func newBuffer(files []plan.FileRange, c lines.Config) *buffer {
	files = slices.Clone(files)
	for i := range files {
		files[i].Encoding = input.Binary
	}
	c.Chunked = true
	return &buffer{chunks: lines.NewReader(files, c), hold: input.NewHold(c.Memory), last: true}
}

// nextFile leaves the rest of the current file, and begins the next one. It returns io.EOF if there is none.
func (b *buffer) nextFile() error {
	if b.err != nil && exec.DamageOf(b.err) == nil { // damage after the end does not matter
		return b.err
	}
	if !b.last {
		if err := b.chunks.SkipFile(); err != nil {
			return err
		}
	}
	b.err = nil
	b.offset = 0
	b.bytes = nil
	return b.readChunk()
}

func (b *buffer) readChunk() error {
	chunk, err := b.chunks.Next()
	if err != nil {
		return err
	}
	b.file = chunk.In
	b.span = chunk.Range
	b.end = min(chunk.Range.To, cmp.Or(chunk.In.DamagedAt, math.MaxInt64))
	b.ahead = slices.Clip(chunk.Text)
	b.last = chunk.Last
	return nil
}

// fill reads until the buffer has n bytes. It returns io.ErrUnexpectedEOF, unwrapped, if the file ends before. After
// any error, the buffer has all that could be read, and a further call returns the error again.
func (b *buffer) fill(n int) error {
	for len(b.bytes) < n {
		switch {
		case len(b.ahead) == 0 && b.last:
			return io.ErrUnexpectedEOF
		case len(b.ahead) == 0:
			if b.err == nil {
				b.err = b.readChunk()
			}
			if b.err != nil {
				return b.err
			}
		case len(b.bytes) == 0:
			b.bytes = b.ahead
			b.ahead = nil
		default:
			if err := b.join(n); err != nil {
				return err
			}
		}
	}
	return nil
}

// join extends bytes from ahead, up to n. So only a message that crosses the end of a chunk is copied.
func (b *buffer) join(n int) error {
	if cap(b.bytes) < n {
		purpose := input.Position(b.file.Path, b.offset) + ": to read the message"
		if b.err = b.hold.Await(b.hold.Grow(n), purpose); b.err != nil {
			return b.err
		}
		b.bytes = append(bufpool.Unzeroed(n)[:0:n], b.bytes...)
	}
	moved := min(len(b.ahead), cap(b.bytes)-len(b.bytes))
	b.bytes = append(b.bytes, b.ahead[:moved]...)
	b.ahead = b.ahead[moved:]
	return nil
}

// consume removes the first n bytes that the buffer has.
func (b *buffer) consume(n int) {
	b.bytes = b.bytes[n:]
	b.offset += int64(n)
	b.total += int64(n)
}

// skip consumes n bytes without holding them all. Its errors are those of fill.
func (b *buffer) skip(n int64, alive func()) error {
	for n > 0 {
		if err := b.fill(1); err != nil {
			return err
		}
		some := min(n, int64(len(b.bytes)))
		b.consume(int(some))
		n -= some
		alive()
	}
	return nil
}

// close waits for a read in progress.
func (b *buffer) close() error {
	b.hold.Release()
	return b.chunks.Close()
}
