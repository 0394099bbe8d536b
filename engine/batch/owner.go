package batch

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/internal/layout"
	"fletch/internal/data/convert"
)

// Owner returns a function that copies a record's slices, maps and pointed-to values if another record shares them. It returns nil for a
// type without any. T is a type of records.
func Owner[T any]() func(rec, other *T) {
	own := compileOwner(reflect.TypeFor[T]())
	if own == nil {
		return nil
	}
	return func(rec, other *T) { own(unsafe.Pointer(rec), unsafe.Pointer(other)) }
}

// owner copies the parts of the value at p that it shares with the value at other.
type owner func(p, other unsafe.Pointer)

func compileOwner(t reflect.Type) owner {
	if convert.IsTime(t) {
		return nil
	}
	if c := convert.Of(t, convert.Shuffle); c != nil {
		return ownConverted(conversion{Conversion: c, typ: t})
	}
	switch t.Kind() {
	case reflect.Pointer:
		return ownPointer(t.Elem())
	case reflect.Map:
		return ownMap(t)
	case reflect.Slice:
		return ownSlice(t)
	case reflect.Array:
		element, n, size := compileOwner(t.Elem()), t.Len(), t.Elem().Size()
		if element == nil {
			return nil
		}
		return func(p, other unsafe.Pointer) { ownElements(p, other, n, size, element) }
	case reflect.Struct:
		return ownStruct(t)
	default:
		return nil
	}
}

// ownConverted copies a value by encoding and decoding it, as only its own code knows what its pointers mean.
func ownConverted(c conversion) owner {
	pointers := pointerOffsets(c.typ, false)
	if len(pointers) == 0 {
		return nil
	}
	ownStored, isAny := compileOwner(c.As), convert.IsAny(c.typ)
	return func(p, other unsafe.Pointer) {
		if isAny && isScalar(reflect.ValueOf(*(*any)(p)).Kind()) {
			return
		}
		if !slices.ContainsFunc(pointers, func(offset uintptr) bool {
			pointer := *(*unsafe.Pointer)(unsafe.Add(p, offset))
			return pointer != nil && pointer == *(*unsafe.Pointer)(unsafe.Add(other, offset))
		}) {
			return
		}
		stored := c.stored(p)
		if ownStored != nil { // a codec may pass the value's slices on
			shared := reflect.New(c.As)
			shared.Elem().Set(stored.Elem())
			ownStored(stored.UnsafePointer(), shared.UnsafePointer())
		}
		c.restore(stored.UnsafePointer(), p)
	}
}

// isScalar reports whether values of a kind can't be changed.
func isScalar(k reflect.Kind) bool { return k <= reflect.Float64 || k == reflect.String }

// pointerOffsets returns where a value points to its data, in all of its fields. Strings count only if texts is set.
func pointerOffsets(t reflect.Type, texts bool) []uintptr {
	return layout.Pointers(t, func(part reflect.Type) bool {
		switch part.Kind() {
		case reflect.String:
			return texts
		case reflect.Chan, reflect.Func:
			return false
		}
		return !convert.IsTime(part) && !convert.IsMessageState(part)
	})
}

func ownPointer(pointee reflect.Type) owner {
	value := compileOwner(pointee)
	return func(p, other unsafe.Pointer) {
		mine, theirs := (*unsafe.Pointer)(p), *(*unsafe.Pointer)(other)
		if *mine == nil || theirs == nil {
			return
		}
		if *mine == theirs {
			cloned := reflect.New(pointee)
			cloned.Elem().Set(reflect.NewAt(pointee, theirs).Elem())
			*mine = cloned.UnsafePointer()
		}
		if value != nil {
			value(*mine, theirs)
		}
	}
}

// ownMap also copies what the two maps share in the values of equal keys, as a fold that merges maps takes such values over.
func ownMap(t reflect.Type) owner {
	value := compileOwner(t.Elem())
	return func(p, other unsafe.Pointer) {
		mine, theirs := reflect.NewAt(t, p).Elem(), reflect.NewAt(t, other).Elem()
		shared := mine.UnsafePointer() == theirs.UnsafePointer()
		if mine.IsNil() || !shared && value == nil {
			return
		}
		if shared {
			mine.Set(reflect.MakeMapWithSize(t, theirs.Len()))
		}
		v, w := reflect.New(t.Elem()), reflect.New(t.Elem())
		for key, their := range theirs.Seq2() {
			my := their
			if !shared {
				if my = mine.MapIndex(key); !my.IsValid() {
					continue
				}
			}
			if v.Elem().Set(my); value != nil {
				w.Elem().Set(their)
				value(v.UnsafePointer(), w.UnsafePointer())
			}
			mine.SetMapIndex(key, v.Elem())
		}
	}
}

func ownSlice(t reflect.Type) owner {
	element, size := compileOwner(t.Elem()), t.Elem().Size()
	return func(p, other unsafe.Pointer) {
		shared := (*sliceHeader)(other).data
		if shared == nil || (*sliceHeader)(p).data != shared {
			return
		}
		s := reflect.NewAt(t, p).Elem()
		n := s.Len()
		cloned := reflect.MakeSlice(t, n, n)
		reflect.Copy(cloned, s)
		if element != nil {
			ownElements(cloned.UnsafePointer(), shared, n, size, element)
		}
		s.Set(cloned)
	}
}

func ownElements(first, others unsafe.Pointer, n int, size uintptr, element owner) {
	for i := range n {
		element(unsafe.Add(first, uintptr(i)*size), unsafe.Add(others, uintptr(i)*size))
	}
}

func ownStruct(t reflect.Type) owner {
	var fields []owner
	for f := range t.Fields() {
		if skipped(f) {
			continue // the field is not moved, and its type may contain itself
		}
		if own := compileOwner(f.Type); own != nil {
			fields = append(fields, func(p, other unsafe.Pointer) { own(unsafe.Add(p, f.Offset), unsafe.Add(other, f.Offset)) })
		}
	}
	if fields == nil {
		return nil
	}
	return func(p, other unsafe.Pointer) {
		for _, own := range fields {
			own(p, other)
		}
	}
}
