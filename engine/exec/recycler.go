package exec

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow/memory"
)

// Copier is a Port or a Writer that can say whether nothing refers to a batch, not even a string, once Write has returned.
type Copier interface{ Copies() bool }

// Copies reports whether a Port or a Writer says so.
func Copies[T any](to T) bool {
	c, ok := any(to).(Copier)
	return ok && c.Copies()
}

// recycler makes each batch for a Copier in the memory of the one before, which is in the processor's cache and need not be cleared. What it
// keeps stays allocated, and so counted.
type recycler struct {
	memory.Allocator
	free [][]byte
}

func (r *recycler) Allocate(size int) []byte {
	for i, b := range r.free {
		if len(b) >= size && len(b) <= size+size/2 {
			r.free = slices.Delete(r.free, i, i+1)
			return b[:size]
		}
	}
	if len(r.free) > 0 { // so that there are never more buffers than a batch has
		r.Allocator.Free(r.free[0])
		r.free = slices.Delete(r.free, 0, 1)
	}
	return slices.Clip(r.Allocator.Allocate(size))
}

func (r *recycler) Reallocate(size int, b []byte) []byte {
	if size <= cap(b) {
		return b[:size]
	}
	return slices.Clip(r.Allocator.Reallocate(size, b[:cap(b)]))
}

func (r *recycler) Free(b []byte) {
	if b = b[:cap(b)]; len(b) > 2*BatchBytes {
		r.Allocator.Free(b)
	} else if len(b) > 0 {
		r.free = append(r.free, b)
	}
}

func (r *recycler) release() {
	for _, b := range r.free {
		r.Allocator.Free(b)
	}
	r.free = nil
}
