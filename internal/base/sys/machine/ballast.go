//go:build !purego

package machine

import (
	"runtime"
	"strings"
	"unsafe"

	"fletch/internal/base/sys/platform"
)

// prepareHeap allocates the ballast, and asks for huge pages for the memory after it.
func prepareHeap(ballastBytes int) (ballast []byte) {
	ballast = make([]byte, ballastBytes)
	adviseHugePages()
	runtime.GC()
	return ballast
}

// hugeBytes is how much of the heap is backed by huge pages if the kernel gives them only on request, as most do.
const hugeBytes = 128 << 20

// adviseHugePages marks the memory that the heap will use after the next collection. Page faults are otherwise a
// tenth of a short job. The runtime maps its heap as that grows, which would reset earlier advice. So the heap is
// grown by an object that nothing touches.
//
//go:noinline
func adviseHugePages() {
	var untouched strings.Builder // make would clear it all if any of its pages may have been used
	untouched.Grow(hugeBytes)
	untouched.WriteByte(0) // an empty string need not have an address

	pages := unsafe.Slice(unsafe.StringData(untouched.String()), hugeBytes)
	platform.PreferHugePages(pages)
}
