// Package extent describes and reads parts of a file that hold frames. The writer records where the frames are and how long each of them
// is. So a reader can cut its input without trusting any header. An extent is a stream of frames with its end mark. Blocks of shuffle
// outputs and spilled runs are lists of extents. Layout: docs/format/shuffle.md, frame.md.
package extent

import "fletch/internal/base/data/frame"

// Extent says where some frames are that were written together.
type Extent struct {
	Offset int64
	Rows   int64
	Frames []uint32 // the length of each in bytes
}

// New returns the extent of frames that will be written at offset.
func New(offset int64, frames [][]byte, rows int64) Extent {
	e := Extent{Offset: offset, Rows: rows, Frames: make([]uint32, len(frames))}
	for i, f := range frames {
		e.Frames[i] = uint32(len(f))
	}
	return e
}

// Length returns the extent's length in bytes, including its end mark.
func (e *Extent) Length() int64 {
	n := int64(frame.EndBytes)
	for _, f := range e.Frames {
		n += int64(f)
	}
	return n
}
