package convert

import (
	"bytes"
	"errors"
	"reflect"
	"unicode/utf8"
)

// ErrNotUTF8 is the error for text that JSON would alter. Replacing its bytes would make different texts equal.
var ErrNotUTF8 = errors.New(`the text is not valid UTF-8, which JSON requires: ` +
	`name the encoding of the input with an option such as source.Encoding("windows-1252")`)

// CheckReplaced returns ErrNotUTF8 if the JSON of a value has U+FFFD in place of bytes of the value. Package json
// does not report that, and methods often call it. It escapes the character only with GOEXPERIMENT=nojsonv2.
func CheckReplaced(text []byte, value any) error {
	suspect := bytes.Contains(text, []byte(`\ufffd`)) || bytes.Contains(text, []byte("\ufffd"))
	if suspect && hasInvalidString(reflect.ValueOf(value), map[reflect.Value]bool{}) {
		return ErrNotUTF8
	}
	return nil
}

// hasInvalidString also looks at unexported fields, which a method may write. seen ends cycles.
func hasInvalidString(v reflect.Value, seen map[reflect.Value]bool) (found bool) {
	if seen[v] {
		return false
	}
	seen[v] = true
	switch v.Kind() {
	case reflect.String:
		return !utf8.ValidString(v.String())
	case reflect.Pointer, reflect.Interface:
		return hasInvalidString(v.Elem(), seen)
	case reflect.Struct:
		for f, field := range v.Fields() {
			found = found || f.Tag.Get("json") != "-" && hasInvalidString(field, seen)
		}
	case reflect.Map, reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			return false
		}
		for key, element := range v.Seq2() {
			found = found || hasInvalidString(key, seen) || hasInvalidString(element, seen)
		}
	default:
	}
	return found
}
