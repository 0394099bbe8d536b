package parquetio

import (
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/bufpool"
)

// grow is slices.Grow with borrowed memory. It recycles the old memory.
func grow[E uint8 | int32](s []E, n int) []E {
	if len(s)+n <= cap(s) {
		return s
	}
	larger := append(bufpool.GetSlice[E](max(len(s)+n, cap(s)+cap(s)/2))[:0], s...)
	bufpool.PutSlice(s)
	return larger
}

// borrowValues returns no values, with room for n unless that is very much.
func borrowValues(width, n int) *flat.Values {
	if width == 0 {
		return &flat.Values{Offsets: append(bufpool.GetSlice[int32](n + 1)[:0], 0)}
	}
	return &flat.Values{Width: width, Fixed: bufpool.Get(min(n*width, bufpool.MaxBytes))[:0]}
}

// recycleValues takes values that no batch has. It leaves out the bytes of strings, as records may refer to them.
func recycleValues(v *flat.Values) {
	bufpool.Put(v.Fixed)
	bufpool.PutSlice(v.Offsets)
}

// recycler is an Arrow allocator that recycles the buffers of released batches. Only Free is called.
type recycler struct{ memory.Allocator }

func (recycler) Free(b []byte) { bufpool.Put(b) }

// recycled returns a buffer that is recycled once it is released.
func recycled(b []byte) *memory.Buffer { return memory.NewBufferWithAllocator(b, recycler{}) }
