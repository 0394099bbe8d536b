package form

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"
	"unsafe"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
)

// unmarshaler reads the JSON of a type that has a method for it.
type unmarshaler struct {
	typ         reflect.Type
	value, text convert.Encoding
	form        jsonForm
	oldReader
}

var errNotString = &json.UnmarshalTypeError{Value: "non-string", Type: reflect.TypeFor[string]()}

func newUnmarshaler(t reflect.Type, f jsonForm) *unmarshaler {
	u := &unmarshaler{typ: t, value: convert.JSONOf(t), text: convert.TextOf(t), form: f}
	u.findOldForm()
	return u
}

func (u *unmarshaler) decode(raw convert.JSON, p unsafe.Pointer) error {
	text, underGoName := strings.CutPrefix(string(raw), jsontext.UnderGoName)
	text, inDirectory := strings.CutPrefix(text, jsontext.InDirectory)
	if text == "" { // a member that is missing
		return nil
	}
	to, bare := reflect.NewAt(u.typ, p), strings.Trim(text, `"`)
	suspect := !utf8.ValidString(text) || strings.Contains(text, `\ud`) || strings.Contains(text, `\uD`)
	if suspect && u.typ != rawMessageType && !inDirectory { // a method would replace what is not UTF-8
		if _, err := jsontext.ParseValue(text); err != nil {
			return convert.Explain(bare, err)
		}
	}
	// A directory does not say whether its value is a string.
	isText := u.typ.Kind() == reflect.String || u.form.natural && u.value.Unmarshal == nil && !underGoName
	if inDirectory && !isText && json.Valid([]byte(bare)) {
		if u.read(bare, underGoName, to) == nil {
			return nil
		}
		to.Elem().SetZero()
	}
	return convert.Explain(bare, u.read(text, underGoName, to))
}

func (u *unmarshaler) unmarshal(text string, to reflect.Value) (err error) {
	defer recoverTo(&err)
	data := []byte(text)
	if u.value.Unmarshal != nil {
		if !json.Valid(data) { // the reader allows more than the method has to expect
			return json.Unmarshal(data, new(json.RawMessage))
		}
		return u.value.Unmarshal(data, to.UnsafePointer())
	}
	switch {
	case text == "null":
		return nil
	case text[0] != '"':
		return errNotString
	case !strings.Contains(text, `\`):
		return u.text.Unmarshal(data[1:len(data)-1], to.UnsafePointer())
	}
	unquoted, err := jsontext.ParseValue(text)
	if err != nil {
		return err
	}
	return u.text.Unmarshal([]byte(unquoted.(string)), to.UnsafePointer())
}

// recoverTo turns a method's panic into an error. Many methods expect only their own kind of JSON, and not the old form.
func recoverTo(err *error) {
	if v := recover(); v != nil {
		*err = fmt.Errorf("its method panicked: %v", v)
	}
}
