package parquetio

import (
	"math/bits"
	"sync"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/flat"
	"fletch/format/internal/input"
)

// pools has the buffers that readers and writers are done with, by size. Reusing them saves page faults and runs of
// the garbage collector, which also empties the pools.
// The bytes of a batch's strings never come here, as records refer to them.
var pools [4 * 32]sync.Pool

// Smaller buffers are not worth keeping, and larger ones would be much memory that no task counts.
const minPooled, maxPooled = 256, 4 << 20

// sizeClass returns the largest class whose size is at most n. There are four for each power of two.
func sizeClass(n int) (class, size int) {
	shift := bits.Len(uint(n)) - 3
	return 4*shift + n>>shift&3, n >> shift << shift
}

// borrow returns n bytes with any content.
func borrow(n int) []byte {
	if n <= minPooled || n > maxPooled {
		return input.Unzeroed(max(n, minPooled))[:n]
	}
	class, size := sizeClass(n - 1 + 1<<(bits.Len(uint(n-1))-3))
	if b, ok := pools[class].Get().(*[]byte); ok {
		return (*b)[:n]
	}
	return input.Unzeroed(size)[:n]
}

// recycle takes a buffer to which nothing refers any more.
func recycle(b []byte) {
	if cap(b) > minPooled && cap(b) <= maxPooled {
		class, _ := sizeClass(cap(b))
		pools[class].Put(&b)
	}
}

// grow is slices.Grow with borrowed memory. It recycles the old memory.
func grow[E uint8 | int32](s []E, n int) []E {
	if len(s)+n <= cap(s) {
		return s
	}
	size := max(len(s)+n, cap(s)+cap(s)/2) * int(unsafe.Sizeof(E(0)))
	larger := append(flat.View[E](borrow(size))[:0], s...)
	recycle(flat.Bytes(s))
	return larger
}

// borrowValues returns no values, with room for n unless that is very much.
func borrowValues(width, n int) *flat.Values {
	if width == 0 {
		return &flat.Values{Offsets: append(flat.View[int32](borrow(4 * (n + 1)))[:0], 0)}
	}
	return &flat.Values{Width: width, Fixed: borrow(min(n*width, maxPooled))[:0]}
}

// recycleValues is recycle for values that no batch has.
func recycleValues(v *flat.Values) {
	recycle(v.Fixed)
	recycle(flat.Bytes(v.Offsets))
}

// borrowRows returns room for n numbers of rows or values.
func borrowRows(n int) []uint32 { return flat.View[uint32](borrow(4 * n)) }

func recycleRows(rows []uint32) { recycle(flat.Bytes(rows)) }

// recycler is an Arrow allocator that recycles the buffers of released batches. Only Free is called.
type recycler struct{ memory.Allocator }

func (recycler) Free(b []byte) { recycle(b) }

// recycled returns a buffer that is recycled once it is released.
func recycled(b []byte) *memory.Buffer { return memory.NewBufferWithAllocator(b, recycler{}) }
