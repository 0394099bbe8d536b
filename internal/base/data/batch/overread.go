package batch

import (
	"unsafe"

	"fletch/internal/base/data/purego"
)

// canOverread reports whether s has 1 to 16 bytes, and the 16 bytes at its start are in one page, and thus readable.
func canOverread(s string) bool {
	const page = 4 << 10 // the least size
	return !purego.Enabled && uint(len(s)-1) < 16 && uintptr(unsafe.Pointer(unsafe.StringData(s)))%page <= page-16
}

// overread loads 16 bytes of a string that canOverread accepts, which saves a mispredicted branch on its length.
// The caller must discard those after the string's end. They may belong to another object, which the race detector
// and checkptr would report.
//
//go:norace
//go:nocheckptr
func overread(s string) (lo, hi uint64) {
	words := (*[2]uint64)(unsafe.Pointer(unsafe.StringData(s)))
	return words[0], words[1]
}
