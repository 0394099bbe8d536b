package keyed

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/keyset"
)

// Part is a signed integer or a string in a key. Equal keys have equal parts.
type Part struct {
	batch.KeyField
	valid []uintptr // the flags of the Optionals around it that belong to the key. Without a value, the part is zero or empty.
}

const maxParts = 2

// IsText reports whether the part is a string.
func (p Part) IsText() bool { return p.Type.Kind() == reflect.String }

// partsOf returns Side.Parts.
func partsOf(key []batch.KeyField) []Part {
	var integers, texts []Part
	for _, f := range key {
		f.Leaves(func(leaf batch.KeyField, valid []uintptr) {
			if kind := leaf.Type.Kind(); kind >= reflect.Int && kind <= reflect.Int64 {
				integers = append(integers, Part{leaf, valid})
			} else if kind == reflect.String {
				texts = append(texts, Part{leaf, valid})
			}
		})
	}
	return slices.Concat(integers, texts)[:min(len(integers)+len(texts), maxParts)]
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
	return exec.Wanted{Offset: p.Offset, Keys: keys, Nulls: nulls}
}
