package clone

import (
	"encoding/json"
	"maps"
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
)

// cloneAny is the copier of an interface without methods.
func cloneAny(p unsafe.Pointer, depth int) { *(*any)(p) = cloneDynamic(*(*any)(p), depth) }

// cloneDynamic returns a copy of a value, with the same type.
func cloneDynamic(value any, depth int) any {
	if isScalar(value) {
		return value
	}
	if depth > convert.MaxDepth {
		panic(&batch.ValueError{Type: reflect.TypeFor[any](), Err: convert.ErrTooDeep})
	}
	switch v := value.(type) {
	case []any:
		return cloneArray(v, depth+1)
	case map[string]any:
		return cloneObject(v, depth+1)
	}
	t := reflect.TypeOf(value)
	f := copierOf(t, unstored)
	if f == nil {
		return value
	}
	copied := reflect.New(t)
	copied.Elem().Set(reflect.ValueOf(value))
	f(copied.UnsafePointer(), depth+1)
	return copied.Elem().Interface()
}

// isScalar recognises the most common values that can't change.
func isScalar(value any) bool {
	switch value.(type) {
	case nil, bool, string, json.Number, float64, int, int64:
		return true
	}
	return false
}

func cloneArray(array []any, depth int) []any {
	if array == nil {
		return nil
	}
	copied := make([]any, len(array))
	for i, element := range array {
		copied[i] = cloneDynamic(element, depth)
	}
	return copied
}

func cloneObject(object map[string]any, depth int) map[string]any {
	copied := maps.Clone(object)
	for name, member := range object {
		if !isScalar(member) {
			copied[name] = cloneDynamic(member, depth)
		}
	}
	return copied
}
