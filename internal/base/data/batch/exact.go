package batch

import (
	"reflect"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
)

// Exact reports whether equal keys are always the same value, so that one can replace the other. That is not true for floats (-0 equals 0),
// times (their zones may differ), slices and maps (nil equals empty), pointers, types that encode themselves, and types that contain these.
func (e *RowKeyer) Exact() bool { return e.exact }

func exact(t reflect.Type) bool {
	switch {
	case convert.IsTime(t), convert.IsOptional(t), isConverted(t):
		return false
	case decimal.Is(t):
		return true
	}
	switch t.Kind() {
	case reflect.Struct:
		for f := range t.Fields() {
			if skipped(f) || !exact(f.Type) {
				return false
			}
		}
		return true
	case reflect.Array:
		return exact(t.Elem())
	case reflect.Slice, reflect.Map, reflect.Pointer, reflect.Float32, reflect.Float64:
		return false
	default:
		return true
	}
}
