package connector

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"

	"fletch/internal/base/data/convert"
)

// MarshalJSON is json.Marshal, but fails if a string is not UTF-8. Package json would silently replace its bytes.
func MarshalJSON(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err == nil && convert.CheckReplaced(text, value) != nil {
		return nil, fmt.Errorf("a string in %.200s is not UTF-8: "+
			"use a []byte, or name the encoding of the input with source.Encoding", text)
	}
	return text, err
}

// encode returns a split or a receipt as JSON.
func encode[V any](what string, value V) (string, error) {
	text, err := MarshalJSON(&value)
	if err != nil {
		return "", Permanent(fmt.Errorf("encode a %s: %w", what, err))
	}
	return string(text), nil
}

func decode[V any](what, text string) (value V, err error) {
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		return value, Permanent(fmt.Errorf("decode a %s: %w", what, err))
	}
	return value, nil
}

// checkEncodable returns an error if values of a type would not come back from JSON as they were.
func checkEncodable(what string, t reflect.Type) error {
	if why := whyLossy(t, map[reflect.Type]bool{}); why != "" {
		return fmt.Errorf("a %s is stored as JSON, which would not preserve a %v: %s", what, t, why)
	}
	return nil
}

func whyLossy(t reflect.Type, seen map[reflect.Type]bool) string {
	pointer := reflect.PointerTo(t)
	if seen[t] || pointer.Implements(reflect.TypeFor[json.Unmarshaler]()) || pointer.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		return ""
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Interface, reflect.Func, reflect.Chan:
		return fmt.Sprintf("use a concrete data type in place of %v", t)
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return whyLossy(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if !f.IsExported() && (!f.Anonymous || f.Type.Kind() != reflect.Struct) {
				return "export the field " + f.Name
			}
			if why := whyLossy(f.Type, seen); why != "" {
				return why
			}
		}
	default:
	}
	return ""
}
