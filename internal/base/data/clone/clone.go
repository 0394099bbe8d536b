// Package clone makes deep copies of records, so that a function can change or keep one without anyone else seeing it.
//
// A copy is made in two steps. The caller assigns the value, which keeps every field. A Func then replaces the value's
// slices, maps and pointers by copies. Strings and times can't change, so they stay shared. compile.go says how each
// type is copied.
package clone

import (
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// Func replaces what the value at p points to by copies. Copied slices have no spare capacity. A Func may be called
// concurrently. It panics with a *batch.ValueError if a type's methods or its codec refuse a value.
type Func func(p unsafe.Pointer)

// Of returns the Func of a type. It returns nil if assigning a value copies all of it that can change.
func Of(t reflect.Type) Func { return OfFields([]batch.KeyField{{Type: t}}) }

// OfFields returns the Func that copies only some fields of a record, or nil if they need none.
func OfFields(fields []batch.KeyField) Func {
	var all []fieldCopier
	for _, f := range fields {
		if c := copierOf(f.Type, stored); c != nil {
			all = append(all, fieldCopier{f.Offset, c})
		}
	}
	whole := ofFields(all)
	if whole == nil {
		return nil
	}
	return func(p unsafe.Pointer) { whole(p, 0) }
}

// Each calls f for n values.
func (f Func) Each(values layout.Values, n int) {
	for i := range n {
		f(values.At(i))
	}
}

// Argument returns a function that calls f with a copy of its argument. It returns nil if f is nil.
func Argument[T, R any](f func(T) R) func(T) R {
	copyArgument := Of(reflect.TypeFor[T]())
	if copyArgument == nil || f == nil {
		return f
	}
	return func(arg T) R { return f(With(copyArgument, arg)) }
}

// Arguments is Argument for a function with two.
func Arguments[A, B, R any](f func(A, B) R) func(A, B) R {
	copyA := Of(reflect.TypeFor[A]())
	copyB := Of(reflect.TypeFor[B]())
	if copyA == nil && copyB == nil || f == nil {
		return f
	}
	return func(a A, b B) R { return f(With(copyA, a), With(copyB, b)) }
}

// With returns a copy of a value. f is the Func of its type, and may be nil.
func With[T any](f Func, value T) T {
	if f == nil {
		return value
	}
	copied := value // only this variable escapes to the heap
	f(unsafe.Pointer(&copied))
	return copied
}
