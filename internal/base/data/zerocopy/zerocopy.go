// Package zerocopy converts between strings, bytes and slices of numbers without copying. Each result shares the
// memory of its argument, and keeps it alive.
package zerocopy

import "unsafe"

// String returns b as a string. The bytes must not change while the string is in use.
func String(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// StringBytes returns the bytes of s. They must not be changed.
func StringBytes(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// Slice returns b as values of E, with the length and the capacity rounded down to whole values.
// E must have no pointers, and b must have the alignment of E.
func Slice[E any](b []byte) []E {
	size := int(unsafe.Sizeof(*new(E)))
	if b != nil && cap(b) < size {
		return []E{} // a pointer to an E would reach beyond the allocation
	}
	return unsafe.Slice((*E)(unsafe.Pointer(unsafe.SliceData(b))), cap(b)/size)[:len(b)/size]
}

// SliceBytes returns the bytes of values, with their capacity. E must have no pointers.
func SliceBytes[E any](values []E) []byte {
	size := int(unsafe.Sizeof(*new(E)))
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), cap(values)*size)[:len(values)*size]
}
