package batch

import (
	"reflect"
	"unsafe"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/gomap"
	"fletch/internal/base/data/layout"
)

// Pointed returns a function that counts the bytes that a record's strings, slices, pointers and maps point to, or nil for a type without any. Bytes that
// two of them share count twice.
func Pointed[T any]() func(rec *T) int64 {
	f := RowPointed(reflect.TypeFor[T]())
	if f == nil {
		return nil
	}
	return func(rec *T) int64 { return f(unsafe.Pointer(rec)) }
}

// RowPointed is like Pointed, for records that are given by their addresses.
func RowPointed(t reflect.Type) func(rec unsafe.Pointer) int64 { return compilePointed(t, false) }

// RowListed is like RowPointed, but counts only what decoding allocates: all but strings, which are views of the batch.
func RowListed(t reflect.Type) func(rec unsafe.Pointer) int64 { return compilePointed(t, true) }

// pointed counts the bytes that the value at p points to.
type pointed func(p unsafe.Pointer) int64

// Sizer counts the bytes that records of one type point to, as Pointed does. It is fast for records that point to strings only.
type Sizer struct {
	text  bool      // the record is a string
	texts []uintptr // where a record has strings, if it has nothing else that points
	of    pointed   // for other records; nil if they point to nothing
}

// NewSizer returns the Sizer of a type.
func NewSizer(t reflect.Type) Sizer {
	s := Sizer{text: t.Kind() == reflect.String, of: compilePointed(t, false)}
	if s.of == nil {
		return s
	}
	if texts, only := textsOf(t); only {
		s.texts, s.of = texts, nil
	}
	return s
}

// textsOf returns the offsets of a type's strings, if it has nothing else that points.
func textsOf(t reflect.Type) (texts []uintptr, only bool) {
	for _, f := range layout.Leaves(t, isStoredByFields) {
		if skipped(f) || compilePointed(f.Type, false) == nil {
			continue
		}
		if f.Type.Kind() != reflect.String || isConverted(f.Type) {
			return nil, false
		}
		texts = append(texts, f.Offset)
	}
	return texts, true
}

// Of returns the number of bytes that rec points to.
func (s *Sizer) Of(rec unsafe.Pointer) int64 {
	if s.text {
		return int64(len(*(*string)(rec)))
	}
	return s.bytes(rec)
}

func (s *Sizer) bytes(rec unsafe.Pointer) (n int64) {
	for _, offset := range s.texts {
		n += int64(len(*(*string)(unsafe.Add(rec, offset))))
	}
	if s.of != nil {
		n += s.of(rec)
	}
	return n
}

// Bound returns an upper bound on the bytes that any one of n records points to. It is much faster than calling Of for each record.
func (s *Sizer) Bound(first unsafe.Pointer, stride, n uintptr) (bytes int64) {
	for _, offset := range s.texts {
		bits := 0 // of any length
		for i := range n {
			bits |= len(*(*string)(unsafe.Add(first, offset+i*stride)))
		}
		bytes += int64(bits)
	}
	for i := uintptr(0); i < n && s.of != nil; i++ {
		bytes = max(bytes, s.of(unsafe.Add(first, i*stride)))
	}
	return bytes
}

// Texts returns the offsets of the strings in a value of type t. It returns false if the value has any other pointers, even in fields
// without a column. Only such a value can be modified by its producer after it has been passed on.
func Texts(t reflect.Type) (offsets []uintptr, only bool) {
	if !immutable(t) {
		return nil, false
	}
	return textsOf(t)
}

func immutable(t reflect.Type) bool {
	switch kind := t.Kind(); {
	case kind == reflect.Array:
		return t.Len() == 0 || immutable(t.Elem()) // a decimal has an empty array of pointers
	case kind == reflect.Struct && !convert.IsTime(t):
		for f := range t.Fields() {
			if !immutable(f.Type) {
				return false
			}
		}
		return true
	default:
		return kind <= reflect.Complex128 || kind == reflect.String || kind == reflect.Struct
	}
}

// compilePointed returns nil for a type that points to nothing.
func compilePointed(t reflect.Type, decoded bool) pointed {
	if convert.IsTime(t) {
		return nil // its location is shared
	}
	if c := convert.Of(t, convert.Shuffle); c != nil {
		return pointedConverted(conversion{Conversion: c, typ: t})
	}
	switch t.Kind() {
	case reflect.String:
		if decoded {
			return nil
		}
		return func(p unsafe.Pointer) int64 { return int64(len(*(*string)(p))) }
	case reflect.Pointer:
		return pointedPointer(t.Elem(), decoded)
	case reflect.Map:
		return pointedMap(t, decoded)
	case reflect.Slice:
		return pointedSlice(t.Elem(), decoded)
	case reflect.Array:
		element := compilePointed(t.Elem(), decoded)
		if element == nil {
			return nil
		}
		n, size := t.Len(), t.Elem().Size()
		return func(p unsafe.Pointer) int64 { return pointedElements(p, n, size, element) }
	case reflect.Struct:
		return pointedStruct(t, decoded)
	default:
		return nil
	}
}

// pointedConverted estimates the memory of a value by the size of its encoding, because its pointers may lead to anything.
func pointedConverted(c conversion) pointed {
	if c.Size != nil {
		return c.Size
	}
	if len(pointerOffsets(c.typ)) == 0 {
		return nil
	}
	stored := compilePointed(c.As, false)
	return func(p unsafe.Pointer) int64 {
		value := reflect.New(c.As).UnsafePointer()
		if stored == nil || c.Encode(p, value) != nil { // storing the value reports the error
			return int64(c.As.Size())
		}
		return int64(c.As.Size()) + 2*stored(value)
	}
}

func pointedPointer(pointee reflect.Type, decoded bool) pointed {
	value, size := compilePointed(pointee, decoded), int64(pointee.Size())
	return func(p unsafe.Pointer) int64 {
		switch p = *(*unsafe.Pointer)(p); {
		case p == nil:
			return 0
		case value == nil:
			return size
		}
		return size + value(p)
	}
}

func pointedMap(t reflect.Type, decoded bool) pointed {
	key, value, entry := compilePointed(t.Key(), decoded), compilePointed(t.Elem(), decoded), t.Key().Size()+t.Elem().Size()
	maps := gomap.Of(t)
	return func(p unsafe.Pointer) int64 {
		if gomap.IsNil(p) {
			return 0
		}
		n := maps.Len(p)
		if key == nil && value == nil || n == 0 {
			return convert.MapBytes(n, entry)
		}
		return convert.MapBytes(n, entry) + maps.Sum(p, key, value)
	}
}

func pointedSlice(elem reflect.Type, decoded bool) pointed {
	element, size := compilePointed(elem, decoded), elem.Size()
	return func(p unsafe.Pointer) int64 {
		s := (*sliceHeader)(p)
		bytes := int64(s.cap) * int64(size)
		if element != nil {
			bytes += pointedElements(s.data, s.len, size, element)
		}
		return bytes
	}
}

func pointedElements(first unsafe.Pointer, n int, size uintptr, element pointed) (bytes int64) {
	for i := range n {
		bytes += element(unsafe.Add(first, uintptr(i)*size))
	}
	return bytes
}

// pointedStruct calls no function for a nested struct or a string, of which the result of a join has many.
func pointedStruct(t reflect.Type, decoded bool) pointed {
	type field struct {
		offset uintptr
		value  pointed
	}
	var fields []field
	var texts []uintptr
	for _, f := range layout.Leaves(t, isStoredByFields) {
		if skipped(f) {
			continue // the field is not moved, and its type may contain itself
		}
		switch value := compilePointed(f.Type, decoded); {
		case value == nil:
		case f.Type.Kind() == reflect.String && !isConverted(f.Type):
			texts = append(texts, f.Offset)
		default:
			fields = append(fields, field{f.Offset, value})
		}
	}
	if fields == nil && texts == nil {
		return nil
	}
	return func(p unsafe.Pointer) (bytes int64) {
		for _, offset := range texts {
			bytes += int64(len(*(*string)(unsafe.Add(p, offset))))
		}
		for _, f := range fields {
			bytes += f.value(unsafe.Add(p, f.offset))
		}
		return bytes
	}
}

// pointerOffsets returns where a value points to its data, in all of its fields.
func pointerOffsets(t reflect.Type) []uintptr {
	return layout.Pointers(t, func(part reflect.Type) bool {
		isData := part.Kind() != reflect.Chan && part.Kind() != reflect.Func
		return isData && !convert.IsTime(part) && !convert.IsMessageState(part)
	})
}
