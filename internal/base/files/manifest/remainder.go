package manifest

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"hash/crc32"
	"io"
	"slices"

	"fletch/internal/base/plan"
)

// Remainder is what a commit leaves of a quarantine file. The zero value means that there is no file.
type Remainder struct {
	Cut  bool // a repair removes some lines, or the file
	file io.ReaderAt
	kept []span // in order
}

// span is a range of whole lines, in bytes.
type span struct{ from, to int64 }

// readBytes is the size of a read, which costs a request in a store.
const readBytes = 8 << 20

// RemainderOf finds the lines that a repair removes from a quarantine file. Users may edit that file, so the lines are
// known by their checksum instead of their offset. Those of a commit stay unless all are there, one after the other.
// The removal is nil unless the commit is a repair.
func RemainderOf(file io.ReaderAt, size int64, removal *plan.Removal) (Remainder, error) {
	r := Remainder{file: file, kept: []span{{0, size}}}
	if removal == nil {
		return r, nil
	}
	if removal.All {
		return Remainder{Cut: true}, nil
	}
	for _, lines := range removal.Quarantine {
		if err := r.cut(lines); err != nil {
			return Remainder{}, err
		}
	}
	if r.Size() == 0 {
		return Remainder{Cut: true}, nil
	}
	r.Cut = r.Size() < size
	return r, nil
}

// Exists reports whether the file stays, even if it is empty.
func (r Remainder) Exists() bool { return r.file != nil }

func (r *Remainder) cut(lines plan.Quarantined) error {
	for i, s := range r.kept {
		at, err := r.find(lines, s)
		if errors.Is(err, errEnd) {
			continue
		}
		if err == nil {
			r.kept = slices.Replace(r.kept, i, i+1, span{s.from, at}, span{at + lines.Bytes, s.to})
		}
		return err
	}
	return nil
}

// find returns the offset of the first such lines in a span, or errEnd. It slides a window over the lines. The checksum
// of the window follows from those of the texts before its two ends, so each line is read only twice.
func (r Remainder) find(lines plan.Quarantined, in span) (int64, error) {
	start, end := cursor{reader: r.open(in)}, cursor{reader: r.open(in)}
	for range lines.Rows {
		if err := end.next(); err != nil {
			return 0, err
		}
	}
	shift := shiftBy(lines.Bytes)
	for end.Bytes-start.Bytes != lines.Bytes || end.CRC32C^multiply(start.CRC32C, shift) != lines.CRC32C {
		if err := cmp.Or(end.next(), start.next()); err != nil {
			return 0, err
		}
	}
	return in.from + start.Bytes, nil
}

func (r Remainder) open(s span) *bufio.Reader {
	size := s.to - s.from
	return bufio.NewReaderSize(io.NewSectionReader(r.file, s.from, size), int(min(size, readBytes)))
}

// Size returns the length of the remaining lines.
func (r Remainder) Size() (size int64) {
	for _, s := range r.kept {
		size += s.to - s.from
	}
	return size
}

// Copy writes the remaining lines.
func (r Remainder) Copy(w io.Writer) error {
	for _, s := range r.kept {
		if _, err := io.CopyN(w, r.open(s), s.to-s.from); err != nil {
			return err
		}
	}
	return nil
}

// Tally is a writer that describes lines of a quarantine as a part.
type Tally struct{ plan.Part }

func (t *Tally) Write(text []byte) (int, error) {
	t.add(text)
	return len(text), nil
}

func (t *Tally) add(text []byte) {
	t.Rows += int64(bytes.Count(text, []byte("\n")))
	t.Bytes += int64(len(text))
	t.CRC32C = crc32.Update(t.CRC32C, castagnoli, text)
}

// cursor is a position between two lines.
type cursor struct {
	reader *bufio.Reader
	Tally  // of the lines before it
}

var errEnd = errors.New("no more lines")

func (c *cursor) next() error {
	for {
		text, err := c.reader.ReadSlice('\n')
		if err == io.EOF { // not errors.Is: the error of a broken connection may wrap it
			return errEnd
		}
		if c.add(text); !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
}
