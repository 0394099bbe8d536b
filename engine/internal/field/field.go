// Package field finds out which field of a record a pointer points to. Operators call a function of the job once, with placeholders, and
// that names fields by their addresses. So the compiler checks names and types, and the engine works on offsets instead of calling a
// function for each record.
package field

import (
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
)

// Pointer is the address of a field, with its type.
type Pointer struct {
	Address unsafe.Pointer
	Type    reflect.Type
}

// To returns a pointer without its static type.
func To[V any](p *V) Pointer { return Pointer{unsafe.Pointer(p), reflect.TypeFor[V]()} }

// Place is where a field is in a record.
type Place struct {
	batch.KeyField
	// Valid has the offsets of the flags of the Optionals that contain the field.
	Valid []uintptr
	Name  string // as in Go, such as Order.Items[0]; empty for the whole record
}

// Signature identifies some fields among those of their record's type.
func Signature(fields ...batch.KeyField) string {
	spans := make([][2]uintptr, len(fields))
	for i, f := range fields {
		spans[i] = [2]uintptr{f.Offset, f.Type.Size()}
	}
	return fmt.Sprint(spans)
}

// Record is a placeholder: a record whose fields can be pointed to, but not read or written.
type Record Pointer

// Has reports whether a pointer points into the record.
func (r Record) Has(p Pointer) bool { return uintptr(p.Address)-uintptr(r.Address) < r.Type.Size() }

// Find returns the place of a field. The error says what is wrong with the pointer.
func (r Record) Find(p Pointer) (Place, error) {
	place := Place{Offset: uintptr(p.Address) - uintptr(r.Address), Type: p.Type}
	if !r.Has(p) {
		return place, fmt.Errorf("its %v is not a field of the %v that the function was given: pass an address such as &rec.Field, "+
			"and compute other values with a Map first", reflect.PointerTo(p.Type), r.Type)
	}
	t, at := r.Type, uintptr(0)
	for at != place.Offset || !reflect.PointerTo(t).ConvertibleTo(reflect.PointerTo(p.Type)) {
		f, ok := containing(t, place.Offset-at, p.Type)
		if !ok {
			return place, fmt.Errorf("type %v has no field of type %v at that address", r.Type, p.Type)
		}
		if !hasColumn(f) {
			return place, fmt.Errorf("field %s of %v does not cross a shuffle: export it, without the tag `fletch:\"-\"`", f.Name, t)
		}
		if convert.IsOptional(t) && f.Name == "Value" {
			place.Valid = append(place.Valid, at+t.Field(1).Offset)
		}
		if t.Kind() == reflect.Array {
			place.Name += fmt.Sprintf("[%d]", f.Offset/f.Type.Size())
		} else {
			place.Name = strings.TrimPrefix(place.Name+"."+f.Name, ".")
		}
		t, at = f.Type, at+f.Offset
	}
	return place, nil
}

func hasColumn(f reflect.StructField) bool {
	_, skipped := convert.ColumnName(f)
	return !skipped
}

// containing returns the field or element of a type that contains a value at an offset. The value's type tells a field
// without bytes, such as a struct{}, from the next one.
func containing(t reflect.Type, offset uintptr, value reflect.Type) (reflect.StructField, bool) {
	switch t.Kind() {
	case reflect.Array:
		size := t.Elem().Size()
		return reflect.StructField{Type: t.Elem(), Offset: offset / size * size}, true
	case reflect.Struct:
		for f := range t.Fields() {
			if offset-f.Offset < f.Type.Size() || offset == f.Offset && f.Type == value {
				return f, true
			}
		}
	}
	return reflect.StructField{}, false
}

// Unset returns the name of a column of the record that none of the places covers, or an empty string.
func (r Record) Unset(places []Place) string { return unset(r.Type, 0, "", places) }

func unset(t reflect.Type, at uintptr, name string, places []Place) string {
	touched := t.Size() == 0
	for _, p := range places {
		if at-p.Offset < p.Type.Size() && t.Size() <= p.Type.Size() {
			return ""
		}
		touched = touched || p.Offset-at < t.Size()
	}
	if !touched && name != "" {
		return strings.TrimPrefix(name, ".")
	}
	for i := 0; t.Kind() == reflect.Array && i < t.Len(); i++ {
		if missing := unset(t.Elem(), at+uintptr(i)*t.Elem().Size(), fmt.Sprintf("%s[%d]", name, i), places); missing != "" {
			return missing
		}
	}
	if t.Kind() != reflect.Struct || convert.IsOptional(t) {
		return ""
	}
	for f := range t.Fields() {
		if hasColumn(f) {
			if missing := unset(f.Type, at+f.Offset, name+"."+f.Name, places); missing != "" {
				return missing
			}
		}
	}
	return ""
}
