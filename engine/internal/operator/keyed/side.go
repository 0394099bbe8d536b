package keyed

import (
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// Side is an input of a join or of a grouping: records of which some fields are the key.
type Side struct {
	Type     *exec.Type
	Fields   []batch.KeyField
	RowKeyer batch.RowKeyer
	// Valid has the offsets of the flags of the Optionals that contain fields of the key. A record in which one is false matches nothing.
	Valid []uintptr
	// IntegerKind is the kind of the key if that is one integer, and otherwise reflect.Invalid.
	IntegerKind reflect.Kind
	// Parts are the first signed integers in the key, and then its strings. Records whose parts are not among those of the other input are dropped early.
	Parts []Part
}

// NewSide returns records with a key. For valid, see Side.Valid. The error says why the key is not supported.
func NewSide(typ *exec.Type, key []batch.KeyField, valid []uintptr) (*Side, error) {
	keyer, err := batch.RowKeyerOfFields(key)
	if err != nil {
		return nil, err
	}
	s := &Side{Type: typ, Fields: key, RowKeyer: keyer, Valid: valid, Parts: partsOf(key)}
	if kind := key[0].Type.Kind(); len(key) == 1 && keyer.Exact() && kind >= reflect.Int && kind <= reflect.Uint64 {
		s.IntegerKind = kind
	}
	return s, nil
}

// With returns the side of other records, which have the key in the same place.
func (s *Side) With(typ *exec.Type) *Side {
	other := *s
	other.Type = typ
	return &other
}

// HasKey reports whether all fields of a record's key have values.
func (s *Side) HasKey(rec unsafe.Pointer) bool { return Present(rec, s.Valid) }

// Present reports whether the Optionals of a record whose flags are at the offsets valid all have values.
func Present(rec unsafe.Pointer, valid []uintptr) bool {
	for _, offset := range valid {
		if !*(*bool)(unsafe.Add(rec, offset)) {
			return false
		}
	}
	return true
}

// Integers stores the keys of as many records as dst has room for. The key is an integer.
func (s *Side) Integers(dst []int64, first unsafe.Pointer) {
	Widen(s.IntegerKind, dst, s.Type.Values(first).Field(s.Fields[0].Offset))
}

// Widen converts as many integers or bools of a kind as dst has room for.
func Widen(kind reflect.Kind, dst []int64, keys layout.Values) {
	switch kind {
	case reflect.Int8:
		widen[int8](dst, keys)
	case reflect.Int16:
		widen[int16](dst, keys)
	case reflect.Int32:
		widen[int32](dst, keys)
	case reflect.Uint8, reflect.Bool:
		widen[uint8](dst, keys)
	case reflect.Uint16:
		widen[uint16](dst, keys)
	case reflect.Uint32:
		widen[uint32](dst, keys)
	default:
		widen[int64](dst, keys)
	}
}

func widen[E int8 | int16 | int32 | int64 | uint8 | uint16 | uint32](dst []int64, keys layout.Values) {
	for i := range dst {
		dst[i] = int64(*(*E)(keys.At(i)))
	}
}
