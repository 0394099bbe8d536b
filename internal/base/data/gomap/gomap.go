// Package gomap copies the entries of Go maps to slices and back, for maps whose type is known only at run time.
// Common types have code of their own (common.go), and the others use reflection. Maps and slices are given by their
// addresses.
package gomap

import (
	"reflect"
	"unsafe"
)

// Type is a type of maps. Its methods may be called concurrently.
type Type interface {
	// Append appends the entries of a map to a slice of EntryOf, in any order.
	Append(entries, m unsafe.Pointer)
	// Make stores a new map with the entries of such a slice. Of equal keys, the last one counts.
	Make(m, entries unsafe.Pointer)
	// Len returns the number of entries.
	Len(m unsafe.Pointer) int
	// Sum adds up what two functions return for the keys and the values. Either may be nil.
	Sum(m unsafe.Pointer, key, value func(unsafe.Pointer) int64) int64
	// Clone replaces a map that is not nil by a copy. It calls value, unless that is nil, for each copied value.
	Clone(m unsafe.Pointer, value func(unsafe.Pointer))
}

// Of returns the Type of a map.
func Of(t reflect.Type) Type {
	if known := common[reflect.MapOf(t.Key(), t.Elem())]; known != nil {
		return known
	}
	return &reflected{typ: t, entries: reflect.SliceOf(EntryOf(t)), isSet: IsSet(t)}
}

// IsSet reports whether the maps of a type have nothing but their keys.
func IsSet(t reflect.Type) bool { return t.Elem().Kind() == reflect.Struct && t.Elem().NumField() == 0 }

// EntryOf returns the type of a map's entries: a struct with the fields Key and Value, or the key if it is a set.
func EntryOf(t reflect.Type) reflect.Type {
	if IsSet(t) {
		return t.Key()
	}
	return reflect.StructOf([]reflect.StructField{{Name: "Key", Type: t.Key()}, {Name: "Value", Type: t.Elem()}})
}

// IsNil reports whether a map of any type is nil.
func IsNil(m unsafe.Pointer) bool { return *(*unsafe.Pointer)(m) == nil }
