// Package slab allocates many small values at a time, for types that are known only at run time.
package slab

import (
	"reflect"
	"unsafe"

	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/layout"
)

// Slab allocates values of one type in chunks, which many records share. It is for one goroutine.
type Slab struct {
	slice      reflect.Type
	size       uintptr // of a value
	unzeroed   bool
	chunk      unsafe.Pointer
	used, room int // values of the chunk
	next       int // the room of the next chunk
}

// maxChunkBytes limits how much memory a small value keeps alive.
const maxChunkBytes = 8 << 10

// New returns a slab of zero values. If the caller overwrites all their bytes, they may have any others.
func New(l *layout.Layout, overwritten bool) *Slab {
	return &Slab{slice: reflect.SliceOf(l.Type), size: l.Size, unzeroed: overwritten && !l.HasPointers()}
}

// empty is where values without bytes are.
var empty uint64

// Take returns n adjacent values. It never returns nil.
func (s *Slab) Take(n int) unsafe.Pointer {
	bytes := uintptr(n) * s.size
	switch {
	case bytes == 0:
		return unsafe.Pointer(&empty)
	case bytes > maxChunkBytes/4:
		return s.allocate(n)
	case s.used+n > s.room:
		s.used, s.room = 0, max(n, s.next)
		s.chunk = s.allocate(s.room)
		s.next = min(2*s.room, int(maxChunkBytes/s.size))
	}
	first := unsafe.Add(s.chunk, uintptr(s.used)*s.size)
	s.used += n
	return first
}

func (s *Slab) allocate(n int) unsafe.Pointer {
	if s.unzeroed { // Go aligns an allocation by its size, whatever its type
		return unsafe.Pointer(unsafe.SliceData(bufpool.Unzeroed(n * int(s.size))))
	}
	return reflect.MakeSlice(s.slice, n, n).UnsafePointer()
}

// Separate makes later values keep nothing alive that earlier ones point to.
func (s *Slab) Separate() {
	if !s.unzeroed {
		s.chunk, s.used, s.room = nil, 0, 0
		s.next /= 4
	}
}
