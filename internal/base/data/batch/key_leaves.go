package batch

import (
	"reflect"
	"slices"

	"fletch/internal/base/data/convert"
)

// Leaves calls visit with each field inside f that is a part of its key as it is, and is no struct or array. Valid has the offsets of the flags of the Optionals
// between the two. It leaves out types that encode themselves, and all but the first two elements of an array.
func (f KeyField) Leaves(visit func(leaf KeyField, valid []uintptr)) { f.leaves(nil, visit) }

func (f KeyField) leaves(valid []uintptr, visit func(KeyField, []uintptr)) {
	switch t := f.Type; {
	case isConverted(t):
	case convert.IsOptional(t):
		KeyField{f.Offset, t.Field(0).Type}.leaves(append(slices.Clip(valid), f.Offset+t.Field(1).Offset), visit)
	case t.Kind() == reflect.Array:
		for i := range uintptr(min(t.Len(), 2)) {
			KeyField{f.Offset + i*t.Elem().Size(), t.Elem()}.leaves(valid, visit)
		}
	case t.Kind() == reflect.Struct:
		for inner := range t.Fields() {
			if inner.IsExported() && !skipped(inner) {
				KeyField{f.Offset + inner.Offset, inner.Type}.leaves(valid, visit)
			}
		}
	default:
		visit(f, valid)
	}
}

// Overlaps reports whether two fields of a record have bytes in common.
func (f KeyField) Overlaps(other KeyField) bool {
	return max(f.Offset, other.Offset) < min(f.Offset+f.Type.Size(), other.Offset+other.Type.Size())
}
