//go:build !purego

package machine

import (
	"runtime"
	"strings"
	"unsafe"

	"fletch/internal/base/sys/platform"
)

// ballastBytes is the size of the ballast: memory that the heap contains and nothing touches, so that it is not
// resident. The collector counts it as live, and lets the rest of the heap grow by half of it, however small that is.
// Write barriers are on during each collection, which slows down a job's code far more than the marking does. A larger
// ballast gains little more, and jobs with few groups would need more memory than in other engines.
const ballastBytes = 96 << 20

// prepareHeap allocates the ballast, and asks for huge pages for the memory after it: as much as the blocks of
// shuffles take of a budget.
func prepareHeap(budget int64) (ballast []byte) {
	ballast = make([]byte, ballastBytes)
	adviseHugePages(int(min(budget/8, maxHugeBytes)))
	runtime.GC()
	return ballast
}

// maxHugeBytes limits how much of the heap is backed by huge pages if the kernel gives them only on request, as most do.
const maxHugeBytes = 1 << 30

// adviseHugePages marks the memory that the heap will use after the next collection. Page faults are otherwise a
// tenth of a short job. The runtime maps its heap as that grows, which would reset earlier advice. So the heap is
// grown by an object that nothing touches.
//
//go:noinline
func adviseHugePages(hugeBytes int) {
	var untouched strings.Builder // make would clear it all if any of its pages may have been used
	untouched.Grow(hugeBytes)
	untouched.WriteByte(0) // an empty string need not have an address

	pages := unsafe.Slice(unsafe.StringData(untouched.String()), hugeBytes)
	platform.PreferHugePages(pages)
}
