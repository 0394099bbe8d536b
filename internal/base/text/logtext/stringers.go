package logtext

import (
	"encoding"
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"
)

// KeepStringers is a ReplaceAttr for slog.JSONHandler. A type may hide a secret by its String method, which JSON would
// bypass. So a value that is or contains such a type becomes the string that slog.TextHandler writes.
func KeepStringers(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() != slog.KindAny {
		return a
	}
	value := a.Value.Any()
	if _, isError := value.(error); isError || !hasStringer(reflect.ValueOf(value), 0) {
		return a
	}
	return slog.String(a.Key, fmt.Sprintf("%+v", value))
}

// maxDepth ends the search in a value that refers to itself.
const maxDepth = 32

// hasStringer reports whether encoding a value as JSON may reach a type with a String method and without a marshaler.
func hasStringer(v reflect.Value, depth int) bool {
	if !v.IsValid() {
		return false
	}
	t := v.Type()
	switch {
	case t.Implements(reflect.TypeFor[json.Marshaler]()), t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return false
	case t.Implements(reflect.TypeFor[fmt.Stringer]()), depth == maxDepth:
		return true
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return hasStringer(v.Elem(), depth+1)
	case reflect.Struct:
		for field, value := range v.Fields() {
			if (field.IsExported() || field.Anonymous) && hasStringer(value, depth+1) {
				return true
			}
		}
	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range v.Seq2() {
			if hasStringer(element, depth+1) {
				return true
			}
		}
	default:
	}
	return false
}
