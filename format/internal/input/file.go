// Package input reads files for the formats. It returns one file after the other as text, however the file is stored,
// and reads ahead of the coroutine that works on the text. Its errors say where reading failed, and whether the file or
// the machine is the cause. It knows bytes, not records.
package input

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"golang.org/x/text/encoding"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

const (
	// OverrunBytes is how much is read at first after a range, to complete its last record.
	OverrunBytes = 4 << 10
	// headBytes is how much is read at once from the beginning of a file. The formats ask for as much first, so looking
	// at the beginning costs no additional read.
	headBytes = 256 << 10
)

// File is an open input file. Its offsets are those of the text in it. Only one goroutine may use it at a time.
type File struct {
	ctx    context.Context //nolint:containedctx // that of Open
	in     plan.FileRange
	file   provider.File
	text   *stream // nil: the text is the file's bytes after a byte order mark
	head   []byte  // the beginning of the file if it was examined; nil once it has been read
	back   []byte  // the text at pos that was already read
	damage error   // follows the text that was read
	ended  bool    // the stream was read to its end
	pos    int64
	size   int64

	isBinary      bool // see Binary
	lastLineEnded bool // see watchLastLine
}

// Open opens the file of a range. It examines the beginning of the file, unless the file is known to be plain text and
// the range begins later. Text that is compressed, encoded or has the line ends of old Macs is then read like plain
// text.
func Open(ctx context.Context, in plan.FileRange) (*File, error) {
	named := in.Encoding
	in.Encoding = nil // the storage knows the range as it was listed
	file, err := provider.OpenRange(ctx, in)
	if err != nil {
		return nil, err
	}
	// If the file has grown since it was listed, the range may end within a record, which the added bytes complete.
	f := &File{ctx: ctx, in: in, file: file, size: file.Size()}
	if in.Plain && in.Offset > 0 {
		return f, nil
	}
	most := int64(headBytes)
	if in.Offset > 0 {
		most = content.HeadBytes
	}
	head := bufpool.Unzeroed(int(min(most, in.Size)))
	n, err := Fill(io.NewSectionReader(file, 0, in.Size), head)
	if err != nil {
		return nil, errors.Join(f.explain(err), file.Close())
	}
	f.head = head[:n]
	look := head[:min(n, content.HeadBytes)]
	if named == Binary {
		return f.asBinary(look)
	}
	plain := in.Plain || content.Plain(look, in.Size > int64(len(look))) && !content.NamedCompressed(in.Path)
	if plain && (named == nil || named == encoding.Nop) && in.DamagedAt != probe.Unended {
		return f, nil
	}
	end, err := endOfLine(ctx, file, in, look, named)
	if err != nil {
		return nil, errors.Join(f.explain(err), file.Close())
	}
	if f.text, err = newStream(in.Path, f.head, io.NewSectionReader(file, int64(n), end-int64(n))); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	f.text.encoding = named
	f.head, f.size = nil, math.MaxInt64
	return f, nil
}

// Range returns which records of the text belong to the range: those that begin at from or later and before to. A file
// that can only be read from its beginning belongs as a whole to one range, but a sample takes only a part of it.
func (f *File) Range() (from, to int64) {
	switch {
	case f.text == nil:
		return f.in.Offset, f.in.Offset + f.in.Length
	case f.in.Length < f.in.Size:
		return 0, f.in.Length
	}
	return 0, math.MaxInt64
}

// Begin returns the offset of the text after a byte order mark. The range must begin at the beginning of the file.
func (f *File) Begin() int64 {
	if !f.isBinary && bytes.HasPrefix(f.head, []byte(content.Mark)) {
		return int64(len(content.Mark))
	}
	return 0
}

// Peek returns the first n bytes of the text, or all of a shorter one, before any of it has been read. They are read again
// later. A byte order mark may be among them.
func (f *File) Peek(n int) ([]byte, error) {
	head := make([]byte, n)
	n, _, err := f.Fill(head)
	head = head[:n]
	if f.text != nil {
		f.back = head
	}
	f.pos = 0
	return head, err
}

// Unread makes Fill return the end of its last result again. The file keeps p.
func (f *File) Unread(p []byte) {
	f.back, f.pos = append(p, f.back...), f.pos-int64(len(p))
}

// Converted reports whether the text was converted to UTF-8 or began with a byte order mark, which is left out. It is
// valid once some of the text has been read.
func (f *File) Converted() bool { return f.text != nil && f.text.converted }

// Verbatim reports whether offsets in the text are also those in the file, which is neither compressed nor decoded.
func (f *File) Verbatim() bool { return f.text == nil }

// Window returns how much memory decompressing the file needs, apart from small buffers. Once the first bytes have been
// read, it returns zero.
func (f *File) Window() int {
	if f.text == nil {
		return 0
	}
	return f.text.window()
}

// TrackMembers enables MemberEnds. It must be called before the first read.
func (f *File) TrackMembers() {
	if f.text != nil {
		f.text.tracksMembers = true
	}
}

// MemberEnds returns the offsets at which gzip members have ended since the last call. Some may be beyond Pos.
func (f *File) MemberEnds() (ends []int64) {
	if f.text != nil {
		ends, f.text.memberEnds = f.text.memberEnds, nil
	}
	return ends
}

// Pos returns the offset of the next byte.
func (f *File) Pos() int64 { return f.pos }

// Size returns the length of the text, or MaxInt64 if that is unknown because the file's bytes are not the text.
func (f *File) Size() int64 { return f.size }

// SkipTo makes pos the offset of the next byte. It may only be used if the file's bytes are the text.
func (f *File) SkipTo(pos int64) { f.pos, f.back = pos, nil }

// Fill reads the next bytes of the text until p is full or the text ends. eof reports whether the text ends there.
// It also stops at damage, which the next call returns.
func (f *File) Fill(p []byte) (n int, eof bool, err error) {
	back := copy(p, f.back)
	if f.back, f.pos = f.back[back:], f.pos+int64(back); len(f.back) > 0 {
		return back, false, nil
	}
	if f.text == nil {
		n, eof, err = f.fillPlain(p[back:])
	} else if err = f.damage; err == nil {
		n, eof, err = f.fillText(p[back:])
	}
	if n += back; exec.DamageOf(err) != nil {
		if f.damage = err; n > 0 {
			err = nil
		}
	}
	return n, eof, err
}

func (f *File) fillText(p []byte) (n int, eof bool, err error) {
	left := cmp.Or(f.in.DamagedAt, math.MaxInt64) - f.pos
	n, err = Fill(f.text, p[:min(int64(len(p)), left)])
	f.ended = err == io.EOF //nolint:errorlint // a wrapped io.EOF means damage, not the end of the text
	if f.pos += int64(n); int64(n) == left || f.ended && f.in.DamagedAt == probe.Unended {
		err = io.ErrUnexpectedEOF
	} else if f.ended {
		return n, true, nil
	}
	return n, false, f.explain(err)
}

func (f *File) fillPlain(p []byte) (n int, eof bool, err error) {
	p = p[:min(int64(len(p)), f.size-f.pos)]
	if f.pos < int64(len(f.head)) {
		n = copy(p, f.head[f.pos:])
		f.pos += int64(n)
	}
	if n < len(p) {
		f.head = nil
		var more int
		more, err = Fill(io.NewSectionReader(f.file, f.pos, f.size-f.pos), p[n:])
		f.pos += int64(more)
		n += more
	}
	if !f.isBinary {
		f.watchLastLine(p[:n])
	}
	return n, f.pos == f.size, f.explain(err)
}

// Fill reads until p is full. Unlike io.ReadFull, it returns the reader's own errors, so that the error of a truncated
// file does not look like its end.
func Fill(r io.Reader, p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var got int
		got, err = r.Read(p[n:])
		n += got
	}
	if n == len(p) {
		err = nil
	}
	return n, err
}

// explain says where reading failed, and whether the file or the machine is the cause.
func (f *File) explain(err error) error {
	if err == nil {
		return nil
	}
	where := Position(f.in.Path, f.pos)
	switch {
	case f.text != nil:
		return f.text.explain(err, f.pos, f.pos == f.in.DamagedAt || f.ended)
	case errors.Is(err, io.EOF):
		return fault.WithClass(fault.User, fmt.Errorf("%s: the file was truncated while the job ran, it had %d bytes: run the job again once nothing writes to the file", where, f.in.Size))
	}
	return fmt.Errorf("%s: %w", where, err)
}

// Close releases everything that is open. It must not be called while the file is read.
func (f *File) Close() error { return f.file.Close() }

// Position returns the name of a place in a file, for messages.
func Position(path string, offset int64) string { return fmt.Sprintf("%s byte %d", path, offset) }
