package clone

import (
	"bytes"
	"reflect"
	"slices"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/layout"
)

// The functions of this file get the copier of a type's parts, which is nil if these need none.

// fieldCopier is the copier of the field at an offset.
type fieldCopier struct {
	offset uintptr
	copy   copier
}

func ofFields(fields []fieldCopier) copier {
	switch {
	case len(fields) == 0:
		return nil
	case len(fields) == 1 && fields[0].offset == 0:
		return fields[0].copy
	}
	return func(p unsafe.Pointer, depth int) {
		for _, f := range fields {
			f.copy(unsafe.Add(p, f.offset), depth)
		}
	}
}

func ofArray(t reflect.Type, element copier) copier {
	if element == nil {
		return nil
	}
	n, size := t.Len(), t.Elem().Size()
	return func(p unsafe.Pointer, depth int) {
		for i := range uintptr(n) {
			element(unsafe.Add(p, i*size), depth)
		}
	}
}

// ofPointer returns the copier of a pointer to a t.
func ofPointer(t reflect.Type, target copier) copier {
	value := layout.Of(t)
	return func(p unsafe.Pointer, depth int) {
		pointer := (*unsafe.Pointer)(p)
		if *pointer == nil {
			return
		}
		copied := reflect.New(t).UnsafePointer()
		value.Copy(copied, *pointer)
		if target != nil {
			target(copied, depth)
		}
		*pointer = copied
	}
}

// sliceHeader is the layout of any slice.
type sliceHeader struct {
	data     unsafe.Pointer
	len, cap int
}

func ofSlice(t reflect.Type, element copier) copier {
	size := t.Elem().Size()
	if size == 0 {
		return nil
	}
	move := mover(t)
	return func(p unsafe.Pointer, depth int) {
		s := (*sliceHeader)(p)
		if s.len > 0 {
			move(s)
		}
		s.cap = s.len
		for i := 0; element != nil && i < s.len; i++ {
			element(unsafe.Add(s.data, uintptr(i)*size), depth)
		}
	}
}

// mover returns the function that moves the elements of a slice to a new array.
func mover(t reflect.Type) func(s *sliceHeader) {
	elements := layout.Of(t.Elem())
	if !elements.HasPointers() { // Go aligns an allocation by its size, whatever its type
		return func(s *sliceHeader) {
			copied := bytes.Clone(unsafe.Slice((*byte)(s.data), uintptr(s.len)*elements.Size))
			s.data = unsafe.Pointer(unsafe.SliceData(copied))
		}
	}
	if t.Elem().Kind() == reflect.String {
		return func(s *sliceHeader) {
			texts := (*[]string)(unsafe.Pointer(s))
			*texts = slices.Clone(*texts)
		}
	}
	return func(s *sliceHeader) {
		old := *s
		*s = sliceHeader{}
		reflect.NewAt(t, unsafe.Pointer(s)).Elem().Grow(old.len) // MakeSlice would also allocate a header
		elements.CopyAll(s.data, old.data, old.len)
		s.len = old.len
	}
}

// roundTrip returns the copier that encodes and decodes a value.
func roundTrip(t reflect.Type, c *convert.Conversion, encoding copier) copier {
	return func(p unsafe.Pointer, depth int) {
		encoded := reflect.New(c.As).UnsafePointer()
		if err := c.Encode(p, encoded); err != nil {
			panic(&batch.ValueError{Type: t, Err: err})
		}
		if encoding != nil { // a codec may pass the value's slices on
			encoding(encoded, depth)
		}
		reflect.NewAt(t, p).Elem().SetZero()
		if err := c.Decode(encoded, p); err != nil {
			panic(&batch.ValueError{Type: t, Err: err})
		}
	}
}
