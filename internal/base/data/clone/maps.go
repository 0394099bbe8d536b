package clone

import (
	"reflect"
	"unsafe"

	"fletch/internal/base/data/gomap"
)

// ofMap returns the copier of a map. Its keys can't change, so they stay shared.
func ofMap(t reflect.Type, value copier) copier {
	if reflect.MapOf(t.Key(), t.Elem()) == reflect.TypeFor[map[string]any]() {
		return func(p unsafe.Pointer, depth int) { *(*map[string]any)(p) = cloneObject(*(*map[string]any)(p), depth) }
	}
	maps := gomap.Of(t)
	return func(p unsafe.Pointer, depth int) {
		switch {
		case gomap.IsNil(p):
		case value == nil:
			maps.Clone(p, nil)
		default:
			maps.Clone(p, func(v unsafe.Pointer) { value(v, depth) })
		}
	}
}
