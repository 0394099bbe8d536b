package batch

import (
	"slices"
	"unsafe"
)

// PartBytes returns how many bytes AppendPart appends for each key, or zero if that varies.
func (e *RowKeyer) PartBytes() int { return e.part.size() }

// PutParts is AppendPart for n keys of a fixed size, which are stride bytes apart. It writes them dstStride bytes apart, and
// may overwrite the seven bytes after each.
func (e *RowKeyer) PutParts(dst []byte, dstStride int, first unsafe.Pointer, stride uintptr, n int) {
	dst = dst[:(n-1)*dstStride+e.PartBytes()+7]
	e.spans = slices.Grow(e.spans[:0], n)[:n]
	for i := range e.spans {
		e.spans[i].end = i * dstStride
	}
	for i := range e.layout.fields {
		f := &e.layout.fields[i]
		keyColumn{unsafe.Pointer(&dst[0]), unsafe.Add(first, e.offset+f.offset), stride}.put(f, dst, e.spans)
	}
}
