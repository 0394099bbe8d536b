// Package layout allocates, copies and clears Go values whose type is known only at run time. Go compiles generic code again for each type
// of a job, whenever the job changes. With this package, the engine's operators are compiled once for all jobs.
package layout

import (
	"reflect"
	"slices"
	"unsafe"
)

// Layout is the size of a type and the places of its pointers.
//
// The garbage collector has to see each pointer that is stored or overwritten. So the methods first assign the pointers, and then move all
// bytes at once, which stores the same pointers again.
type Layout struct {
	Type     reflect.Type
	Size     uintptr
	pointers []uintptr // their offsets, in increasing order
}

// Of returns the layout of a type.
func Of(t reflect.Type) *Layout {
	pointers := Pointers(t, func(reflect.Type) bool { return true })
	slices.Sort(pointers)
	return &Layout{Type: t, Size: t.Size(), pointers: pointers}
}

// HasPointers reports whether the garbage collector has to scan values of the type.
func (l *Layout) HasPointers() bool { return len(l.pointers) > 0 }

const word = unsafe.Sizeof(uintptr(0))

// Values are values that lie at equal distances: the elements of a slice, or one field of each.
type Values struct {
	First  unsafe.Pointer
	Stride uintptr
}

// At returns the address of a value.
func (v Values) At(i int) unsafe.Pointer { return unsafe.Add(v.First, uintptr(i)*v.Stride) }

// Field returns the field at an offset of each value.
func (v Values) Field(offset uintptr) Values { return Values{unsafe.Add(v.First, offset), v.Stride} }

// Slice is the layout of any slice.
type Slice struct {
	First    unsafe.Pointer
	Len, Cap int
}

// Make returns n zero values.
func (l *Layout) Make(n int) Values {
	return Values{reflect.MakeSlice(reflect.SliceOf(l.Type), n, n).UnsafePointer(), l.Size}
}

// Interface returns a copy of the value at p.
func (l *Layout) Interface(p unsafe.Pointer) any { return reflect.NewAt(l.Type, p).Elem().Interface() }

func pointerAt(p unsafe.Pointer, offset uintptr) *unsafe.Pointer {
	return (*unsafe.Pointer)(unsafe.Add(p, offset))
}

// Copy assigns one value.
func (l *Layout) Copy(dst, src unsafe.Pointer) {
	for _, offset := range l.pointers {
		*pointerAt(dst, offset) = *pointerAt(src, offset)
	}
	if l.Size-word <= 3*word { // calling memmove would take longer than these few bytes
		last := l.Size - word
		if l.Size >= 2*word {
			last -= word
			*(*[2 * word]byte)(dst), *(*[2 * word]byte)(unsafe.Add(dst, last)) = *(*[2 * word]byte)(src), *(*[2 * word]byte)(unsafe.Add(src, last))
		} else {
			*(*[word]byte)(dst), *(*[word]byte)(unsafe.Add(dst, last)) = *(*[word]byte)(src), *(*[word]byte)(unsafe.Add(src, last))
		}
		return
	}
	copy(unsafe.Slice((*byte)(dst), l.Size), unsafe.Slice((*byte)(src), l.Size))
}

// CopyAll assigns n adjacent values. The two ranges must not overlap.
func (l *Layout) CopyAll(dst, src unsafe.Pointer, n int) {
	size := uintptr(n) * l.Size
	for _, offset := range l.pointers {
		for ; offset < size; offset += l.Size {
			*pointerAt(dst, offset) = *pointerAt(src, offset)
		}
	}
	copy(unsafe.Slice((*byte)(dst), size), unsafe.Slice((*byte)(src), size))
}

// Gather assigns the values of src that have the given numbers to adjacent ones at dst.
func (l *Layout) Gather(dst unsafe.Pointer, src Values, numbers []int32) {
	to := Values{dst, l.Size}
	for i, n := range numbers {
		l.Copy(to.At(i), src.At(int(n)))
	}
}

// Clear makes n adjacent values zero.
func (l *Layout) Clear(first unsafe.Pointer, n int) {
	size := uintptr(n) * l.Size
	for _, offset := range l.pointers {
		for ; offset < size; offset += l.Size {
			*pointerAt(first, offset) = nil
		}
	}
	clear(unsafe.Slice((*byte)(first), size))
}

// Swap exchanges two values. Their size must be a multiple of eight bytes.
func (l *Layout) Swap(a, b unsafe.Pointer) {
	if len(l.pointers) > 0 {
		l.swapPointers(a, b)
		return
	}
	for at := uintptr(0); at < l.Size; at += word {
		x, y := (*uintptr)(unsafe.Add(a, at)), (*uintptr)(unsafe.Add(b, at))
		*x, *y = *y, *x
	}
}

func (l *Layout) swapPointers(a, b unsafe.Pointer) {
	pointers := l.pointers
	for at := uintptr(0); at < l.Size; at += word {
		if len(pointers) > 0 && pointers[0] == at {
			x, y := pointerAt(a, at), pointerAt(b, at)
			*x, *y, pointers = *y, *x, pointers[1:]
		} else {
			x, y := (*uintptr)(unsafe.Add(a, at)), (*uintptr)(unsafe.Add(b, at))
			*x, *y = *y, *x
		}
	}
}
