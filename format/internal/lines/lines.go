// Package lines reads the files of a split as blocks of whole lines, for the formats whose records are lines. Several tasks
// can read a large file, each of them a range of it: a range holds the lines that begin in it. So its reader skips the
// line that began before the range, and reads the last line to its end.
//
// A format whose records may span or share lines gets chunks instead, and finds its records itself: see Config.Chunked.
// All text formats write their records with a Writer.
package lines

import (
	"context"
	"fmt"
	"io"

	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/internal/base/plan"
)

const (
	// ChunkBytes is how much of a file is usually read at once.
	ChunkBytes = 256 << 10
	// MaxLineLimit keeps the offsets in a batch within int32.
	MaxLineLimit = 1 << 30
)

var newline = []byte{'\n'}

// Config says how files are read.
type Config struct {
	Context context.Context // that of the task
	Chunk   int             // bytes to read at once
	MaxLine int             // the longest line, in bytes
	Memory  input.Memory
	Start   input.Start[Block]
	// Long gets the lines that are too long to be in a block. If it is nil, they are an error. Blocks may still have some that exceed MaxLine.
	Long func(*input.Long) error
	// Chunked makes the blocks chunks of the file, of about Chunk bytes. A chunk ends with a line if one ends in it. The first
	// begins BeforeBytes before the range. They continue until the file ends or the caller calls SkipFile. The last may be empty.
	Chunked bool
	// Members makes the chunks have MemberEnds.
	Members bool
}

// Block is a part of a file. Nothing else ever uses the buffer of its text.
type Block struct {
	In    plan.FileRange
	Start int64 // offset of the first byte; in a compressed file, the offset in the text
	// Text has whole lines, or is a chunk. If it does not end with a newline, the buffer has room for one.
	Text  []byte
	Range Range // only in chunks
	Last  bool  // the file's last block
	// MemberEnds has the offsets at which gzip members end. Each comes no later than the text that follows it.
	MemberEnds []int64

	long *input.Long // replaces the text
}

// Reader returns the blocks of a split. It reads the next one while the caller works on the current one.
type Reader struct {
	Config
	files    []plan.FileRange // not yet begun
	file     *rangeReader     // with a read in progress; nil before the first file and after the last
	ahead    input.Ahead[Block]
	lastHold *input.Hold // the memory of the last block
}

// NewReader returns a reader of the files of a split.
func NewReader(files []plan.FileRange, c Config) *Reader {
	return &Reader{Config: c, files: files, lastHold: input.NewHold(c.Memory)}
}

// Next returns the next block, which has some text unless it is a chunk, or io.EOF. The memory of the last block is released, so its text must
// not be kept much longer.
func (r *Reader) Next() (Block, error) {
	r.lastHold.Release()
	if r.file == nil {
		r.nextFile()
	}
	for r.file != nil {
		b, err := r.ahead.Await()
		if err != nil {
			return Block{}, err
		}
		r.lastHold = r.file.hold
		b.In = r.file.in
		if !b.Last {
			r.readAhead()
		} else if err := r.file.close(); err != nil {
			return Block{}, err
		} else {
			r.nextFile()
		}
		if b.long != nil {
			r.lastHold.Release()
			if err := r.Long(b.long); err != nil {
				return Block{}, err
			}
		}
		if len(b.Text) > 0 || r.Chunked {
			return b, nil
		}
	}
	return Block{}, io.EOF
}

// nextFile starts to read the next file, if there is one.
func (r *Reader) nextFile() {
	r.file = nil
	if len(r.files) > 0 {
		r.file = &rangeReader{Config: &r.Config, in: r.files[0], zip: input.NewHold(r.Memory)}
		r.files = r.files[1:]
		r.readAhead()
	}
}

// readAhead starts to read the next block of the file.
func (r *Reader) readAhead() {
	r.file.hold = input.NewHold(r.Memory)
	r.ahead.Begin(r.Start, r.file.next)
}

// SkipFile leaves out the rest of the current file. The last block must not have been the file's last.
func (r *Reader) SkipFile() error {
	if r.file == nil {
		return nil
	}
	r.ahead.Discard()
	r.file.hold.Release()
	in := r.file
	r.file = nil
	return in.close()
}

// Close waits for a read in progress.
func (r *Reader) Close() error {
	r.lastHold.Release()
	r.files = nil
	return r.SkipFile()
}

// TooLong returns the error for the line that begins at a position.
func TooLong(position string, maxLine int) error {
	return fault.WithClass(fault.User, fmt.Errorf("%s: the line is longer than %d bytes: raise --max-line if the line is correct (--max-failed-records quarantines such records)", position, maxLine))
}
