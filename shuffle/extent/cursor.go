package extent

import (
	"errors"
	"fmt"
	"io"

	"fletch/engine/batch/frame"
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

// section is a part of one extent that one call reads.
type section struct {
	offset int64
	frames []uint32
	length int
	end    *Extent // set if the section includes the extent's end mark
}

// take returns the sections of the next portion and moves past them.
func (c *Cursor) take() (sections []section, length int) {
	for len(c.extents) > 0 {
		e := &c.extents[0]
		s := section{offset: c.offset}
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
	return sections, length
}

// Skip moves past the next portion and returns its length in bytes.
func (c *Cursor) Skip() int {
	_, length := c.take()
	return length
}

// Read reads the next portion into new memory. It returns whole frames, and checks the end marks among them.
func (c *Cursor) Read(f io.ReaderAt) ([]Frame, error) {
	sections, length := c.take()
	buffer := make([]byte, length)
	var frames []Frame
	for _, s := range sections {
		if err := ReadFull(f, buffer[:s.length], s.offset); err != nil {
			return nil, err
		}
		offset := s.offset
		for _, n := range s.frames {
			frames = append(frames, Frame{Bytes: buffer[:n:n], Offset: offset})
			buffer = buffer[n:]
			offset += int64(n)
		}
		if s.end != nil {
			if err := checkEnd(f, s.end, buffer[:frame.EndBytes], offset); err != nil {
				return nil, fmt.Errorf("end mark at byte %d: %w", offset, err)
			}
			buffer = buffer[frame.EndBytes:]
		}
	}
	return frames, nil
}

// checkEnd checks the end mark of e, which was read from offset. It reads a wrong one again before it returns an error.
func checkEnd(f io.ReaderAt, e *Extent, mark []byte, offset int64) error {
	if frame.CheckEnd(mark, int64(len(e.Frames)), e.Rows) == nil {
		return nil
	}
	if err := ReadFull(f, mark, offset); err != nil {
		return err
	}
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
