package layout

import "reflect"

// Leaves flattens nested structs. It returns the parts of a type that are not structs, in order, with their offsets in
// the whole value. A struct for which opens returns false is a leaf too. If opens is nil, all structs are opened.
func Leaves(t reflect.Type, opens func(reflect.StructField) bool) (leaves []reflect.StructField) {
	var visit func(f reflect.StructField)
	visit = func(f reflect.StructField) {
		if f.Type.Kind() != reflect.Struct || opens != nil && !opens(f) {
			leaves = append(leaves, f)
			return
		}
		for inner := range f.Type.Fields() {
			inner.Offset += f.Offset
			visit(inner)
		}
	}
	visit(reflect.StructField{Type: t})
	return leaves
}

// Pointers returns the offsets of the pointers in a type. It leaves out the parts for which counts returns false.
func Pointers(t reflect.Type, counts func(reflect.Type) bool) (offsets []uintptr) {
	for _, f := range Leaves(t, func(f reflect.StructField) bool { return counts(f.Type) }) {
		if !counts(f.Type) {
			continue
		}
		switch f.Type.Kind() {
		case reflect.Pointer, reflect.UnsafePointer, reflect.Map, reflect.Chan, reflect.Func,
			reflect.Slice, reflect.String:
			offsets = append(offsets, f.Offset)
		case reflect.Interface: // the collector ignores the first word, which is the type
			offsets = append(offsets, f.Offset+word)
		case reflect.Array:
			for _, inner := range Pointers(f.Type.Elem(), counts) {
				for i := range uintptr(f.Type.Len()) {
					offsets = append(offsets, f.Offset+i*f.Type.Elem().Size()+inner)
				}
			}
		}
	}
	return offsets
}
