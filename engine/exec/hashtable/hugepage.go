package hashtable

import (
	"unsafe"

	"golang.org/x/sys/unix"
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
	if first+hugePage > last {
		return
	}
	bytes := unsafe.Slice((*byte)(p), size)
	unix.Madvise(bytes[first-start:last-start], unix.MADV_HUGEPAGE) //nolint:errcheck // see above
}

// touchPages writes a zero to each page of new memory. A search reads a slot before it writes it, so each page would
// otherwise fault twice, and interrupt the other cores.
func touchPages(p unsafe.Pointer, size uintptr) {
	const page = 4 << 10
	bytes := unsafe.Slice((*byte)(p), size)
	for at := 0; at < len(bytes); at += page {
		bytes[at] = 0
	}
}
