package extent

import (
	"errors"
	"fmt"
	"io"

	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/frame"
)

// Cursor is the unread rest of a list of extents.
type Cursor struct {
	extents      []Extent // the first one is being read
	frame        int      // the next frame of extents[0]
	offset       int64    // of that frame
	portionBytes int
}

// NewCursor returns a Cursor at the start of extents, which must not change while it is in use. It reads up to portionBytes at once, or more
// if a single frame is larger.
func NewCursor(extents []Extent, portionBytes int) Cursor {
	c := Cursor{extents: extents, portionBytes: portionBytes}
	if len(extents) > 0 {
		c.offset = extents[0].Offset
	}
	return c
}

// Done reports whether nothing is left.
func (c *Cursor) Done() bool { return len(c.extents) == 0 }

// Frame is a frame that has been read but not verified.
type Frame struct {
	Bytes  []byte
	Offset int64 // within the file
}

// Section is a part of one extent: whole frames, perhaps with the end mark.
type Section struct {
	Offset int64
	Bytes  []byte // memory for the caller to fill
	frames []uint32
	length int
	end    *Extent // set if the section includes the extent's end mark
}

// Take moves past the next portion, and returns its sections with new memory for them, and their length. The caller has used some bytes
// of the portion for other things. Unless these are zero, there may be no room for a frame.
func (c *Cursor) Take(used int) ([]Section, int) {
	sections, length := c.take(used)
	buffer := bufpool.Unzeroed(length)
	for i, s := range sections {
		sections[i].Bytes, buffer = buffer[:s.length], buffer[s.length:]
	}
	return sections, length
}

func (c *Cursor) take(used int) (sections []Section, _ int) {
	length := used
	for len(c.extents) > 0 {
		e := &c.extents[0]
		s := Section{Offset: c.offset}
		first := c.frame
		for c.frame < len(e.Frames) && (length == 0 || length+int(e.Frames[c.frame]) <= c.portionBytes) {
			length += int(e.Frames[c.frame])
			s.length += int(e.Frames[c.frame])
			c.frame++
		}
		if c.frame == first {
			break
		}
		s.frames = e.Frames[first:c.frame]
		c.offset += int64(s.length)
		if c.frame == len(e.Frames) {
			s.end = e
			s.length += frame.EndBytes
			length += frame.EndBytes
			c.extents, c.frame = c.extents[1:], 0
			if len(c.extents) > 0 {
				c.offset = c.extents[0].Offset
			}
		}
		sections = append(sections, s)
	}
	return sections, length - used
}

// Skip moves past the next portion and returns its length in bytes.
func (c *Cursor) Skip() int {
	_, length := c.take(0)
	return length
}

// Read reads the next portion into new memory. It returns whole frames, and checks the end marks among them.
func (c *Cursor) Read(f io.ReaderAt) ([]Frame, error) {
	read := func(b []byte, offset int64) error { return ReadFull(f, b, offset) }
	sections, _ := c.Take(0)
	for _, s := range sections {
		if err := read(s.Bytes, s.Offset); err != nil {
			return nil, err
		}
	}
	return Frames(sections, read)
}

// Frames cuts sections that have been filled into frames, and checks their end marks. It reads a wrong one again before it returns an error.
func Frames(sections []Section, read func(b []byte, offset int64) error) (frames []Frame, _ error) {
	for _, s := range sections {
		rest, offset := s.Bytes, s.Offset
		for _, n := range s.frames {
			frames = append(frames, Frame{Bytes: rest[:n:n], Offset: offset})
			rest, offset = rest[n:], offset+int64(n)
		}
		if s.end == nil || s.end.checkEnd(rest) == nil {
			continue
		}
		err := read(rest, offset)
		if err == nil {
			err = s.end.checkEnd(rest)
		}
		if err != nil {
			return nil, fmt.Errorf("end mark at byte %d: %w", offset, err)
		}
	}
	return frames, nil
}

func (e *Extent) checkEnd(mark []byte) error {
	return frame.CheckEnd(mark, int64(len(e.Frames)), e.Rows)
}

// ReadFull fills b from offset on. If the file ends before that, the error is io.ErrUnexpectedEOF.
func ReadFull(f io.ReaderAt, b []byte, offset int64) error {
	n, err := f.ReadAt(b, offset)
	if n == len(b) {
		return nil
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("read %d bytes at %d, got %d: %w", len(b), offset, n, err)
}
