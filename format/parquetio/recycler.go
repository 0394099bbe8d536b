package parquetio

import (
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/input"
)

// recycler keeps the buffer of a column's numbers or offsets from the last released batch. The next batch reuses it: it is still in the
// processor's cache, and the garbage collector runs less often. The bytes of strings are never reused, as records refer to them.
//
// It implements Arrow's allocator interface, but only Free is called.
type recycler struct {
	memory.Allocator
	bytes []byte
}

// Free keeps the memory of a buffer.
func (s *recycler) Free(b []byte) { s.bytes = b[:cap(b)] }

// take returns n bytes with any content.
func (s *recycler) take(n int) []byte {
	b := s.bytes
	if s.bytes = nil; len(b) < n {
		return input.Unzeroed(n)
	}
	return b[:n]
}
