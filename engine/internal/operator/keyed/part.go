package keyed

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/internal/convert"
	"fletch/internal/keyset"
)

// Part is a signed integer or a string in a key. Equal keys have equal parts.
type Part struct {
	batch.KeyField
	valid []uintptr // the flags of the Optionals around it that belong to the key. Without a value, the part is zero or empty.
}

const maxParts = 2

// IsText reports whether the part is a string.
func (p Part) IsText() bool { return p.Type.Kind() == reflect.String }

// addParts adds those in a field.
func (s *Side) addParts(p Part) {
	inner := func(offset uintptr, t reflect.Type) {
		s.addParts(Part{batch.KeyField{Offset: p.Offset + offset, Type: t}, p.valid})
	}
	switch kind := p.Type.Kind(); {
	case convert.Of(p.Type, convert.Key) != nil || convert.Of(p.Type, convert.Shuffle) != nil:
	case kind >= reflect.Int && kind <= reflect.Int64, p.IsText():
		s.Parts = append(s.Parts, p)
	case convert.IsOptional(p.Type):
		p.valid = append(slices.Clip(p.valid), p.Offset+p.Type.Field(1).Offset)
		inner(0, p.Type.Field(0).Type)
	case kind == reflect.Array:
		for i := range uintptr(min(p.Type.Len(), maxParts)) {
			inner(i*p.Type.Elem().Size(), p.Type.Elem())
		}
	case kind == reflect.Struct:
		for f := range p.Type.Fields() {
			if _, skipped := convert.ColumnName(f); f.IsExported() && !skipped {
				inner(f.Offset, f.Type)
			}
		}
	}
}

// zero returns the integer of a part without a value.
func (p Part) zero() int64 {
	if p.IsText() {
		return exec.TextKey("")
	}
	return 0
}

// IntegersOf stores a part of as many records as dst has room for. Strings are hashed.
func (s *Side) IntegersOf(p Part, dst []int64, first unsafe.Pointer) {
	recs := s.Type.Values(first)
	if values := recs.Field(p.Offset); p.IsText() {
		for i := range dst {
			dst[i] = exec.TextKey(*(*string)(values.At(i)))
		}
	} else {
		Widen(p.Type.Kind(), dst, values)
	}
	for i := 0; p.valid != nil && i < len(dst); i++ {
		if !Present(recs.At(i), p.valid) {
			dst[i] = p.zero()
		}
	}
}

// Wanted returns the condition that a part is among those of the other input. A source decodes a null as zero or as an empty string.
func (s *Side) Wanted(p Part, keys *keyset.Set) exec.Wanted {
	keyless := slices.Contains(s.Valid, p.Offset+p.Type.Size()) // the flag of an Optional follows its value
	nulls := !keyless && keys.Min <= p.zero() && p.zero() <= keys.Max && keys.Has(p.zero()) == 1
	return exec.Wanted{Offset: p.Offset, Restriction: exec.Restriction{Keys: keys, Nulls: nulls}}
}
