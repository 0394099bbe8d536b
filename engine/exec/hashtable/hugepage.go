package hashtable

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"fletch/internal/data/purego"
)

const hugePage = 2 << 20

// preferHugePages asks the kernel to back large memory with huge pages. A table that is much larger than the processor's
// caches is read at random, and then address translation takes most of the time. If the kernel refuses, the table is only
// slower, so the error is ignored.
func preferHugePages(p unsafe.Pointer, size uintptr) {
	start := uintptr(p)
	end := start + size
	first := (start + hugePage - 1) &^ (hugePage - 1)
	last := end &^ (hugePage - 1)
	if purego.Enabled || first+hugePage > last {
		return
	}
	bytes := unsafe.Slice((*byte)(p), size)
	unix.Madvise(bytes[first-start:last-start], unix.MADV_HUGEPAGE) //nolint:errcheck // see above
}
