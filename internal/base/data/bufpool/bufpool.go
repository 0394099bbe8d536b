// Package bufpool recycles buffers without pointers. Reusing them saves clearing, page faults and runs of the garbage
// collector, which also empties the pool. Bytes that a record's strings point to must never come here.
package bufpool

import (
	"math/bits"
	"strings"
	"sync"
	"unsafe"

	"fletch/internal/base/data/purego"
	"fletch/internal/base/data/zerocopy"
)

const (
	// MaxBytes is the largest buffer that is kept. Larger ones would be much memory that no task counts.
	MaxBytes = 4 << 20
	minBytes = 256 // smaller ones are not worth keeping
)

var pools [4 * 32]sync.Pool // of *[]byte, by size class

// sizeClass returns the largest class whose size is at most n. There are four for each power of two.
func sizeClass(n int) (class, size int) {
	shift := bits.Len(uint(n)) - 3
	return 4*shift + n>>shift&3, n >> shift << shift
}

// Get returns n bytes with any content. Their capacity is up to a quarter larger.
func Get(n int) []byte {
	if n <= minBytes || n > MaxBytes {
		return Unzeroed(max(n, minBytes))[:n]
	}
	class, size := sizeClass(n - 1 + 1<<(bits.Len(uint(n-1))-3))
	if b, ok := pools[class].Get().(*[]byte); ok {
		return (*b)[:n]
	}
	return Unzeroed(size)[:n]
}

// Put takes a buffer to which nothing refers any more.
func Put(b []byte) {
	if cap(b) > minBytes && cap(b) <= MaxBytes {
		class, _ := sizeClass(cap(b))
		pools[class].Put(&b)
	}
}

// GetSlice is Get for n elements, which must have no pointers.
func GetSlice[E any](n int) []E { return zerocopy.Slice[E](Get(n * int(unsafe.Sizeof(*new(E))))) }

// PutSlice is Put for such elements.
func PutSlice[E any](s []E) { Put(zerocopy.SliceBytes(s)) }

// Unzeroed returns n new bytes with any content, for a caller that overwrites them all.
func Unzeroed(n int) []byte {
	if n == 0 {
		return nil
	}
	if purego.Enabled {
		return make([]byte, n)
	}
	var b strings.Builder // unlike make, it does not clear its memory
	b.Grow(n)
	b.WriteByte(0) // an empty string need not have an address
	return unsafe.Slice(unsafe.StringData(b.String()), n)
}
