package convert

import (
	"reflect"
	"strings"
)

// ColumnName returns the name in the field's tag, or the field's name.
func ColumnName(f reflect.StructField) (name string, skip bool) {
	switch tag := f.Tag.Get("fletch"); tag {
	case "-":
		return "", true
	case "":
		return f.Name, f.Name == "_"
	default:
		return tag, false
	}
}

// HasSkipped reports whether the values of a type may have a field with the tag fletch:"-", which no shuffle keeps.
func HasSkipped(t reflect.Type) bool { return hasSkipped(t, map[reflect.Type]bool{}) }

func hasSkipped(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Array, reflect.Slice, reflect.Pointer, reflect.Map:
		return hasSkipped(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if _, skip := ColumnName(f); skip && f.Name != "_" || hasSkipped(f.Type, seen) {
				return true
			}
		}
	default:
	}
	return false
}

// FallbackName returns the name to look for when the input has no column of a field's name: "v" for "v,omitempty". A
// fletch tag is a plain name, commas included, so only the options of encoding/json are removed: "price, net" must
// never take the column "price". ok is false if the name has no such options, or nothing else.
func FallbackName(name string) (_ string, ok bool) {
	for {
		i := strings.LastIndexByte(name, ',')
		if option := name[i+1:]; i < 0 || option != "omitempty" && option != "omitzero" && option != "string" {
			return name, ok && name != ""
		}
		name, ok = name[:i], true
	}
}

// NameMatches reports whether a field may take a column: their names differ only in case, or in the options that
// FallbackName removes.
func NameMatches(field, column string) bool {
	plain, ok := FallbackName(field)
	return strings.EqualFold(field, column) || ok && strings.EqualFold(plain, column)
}
