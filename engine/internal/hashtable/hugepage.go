package hashtable

import (
	"unsafe"

	"fletch/internal/base/data/purego"
	"fletch/internal/base/sys/platform"
)

const hugePage = 2 << 20

// preferHugePages asks the kernel to back large memory with huge pages. A table that is much larger than the processor's
// caches is read at random, and then address translation takes most of the time.
func preferHugePages(p unsafe.Pointer, size uintptr) {
	start := uintptr(p)
	end := start + size
	first := (start + hugePage - 1) &^ (hugePage - 1)
	last := end &^ (hugePage - 1)
	if purego.Enabled || first+hugePage > last {
		return
	}
	bytes := unsafe.Slice((*byte)(p), size)
	platform.PreferHugePages(bytes[first-start : last-start])
}
