package form

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/batch"
	"fletch/format/internal/jsontext"
	"fletch/internal/convert"
)

// unmarshaler reads the JSON of a type that has a method for it. It also reads the old form: Fletch 1.7 ignored methods and tags, and wrote
// such a type by its structure, under the Go name of its field.
//
// A value under a Go name that a tag replaces is probably old, and one under that tag's name is not. Where the names don't tell, a value is
// old only if the type would not write it that way. Otherwise the old form would accept values that the method refuses.
type unmarshaler struct {
	typ         reflect.Type
	value, text convert.Encoding
	renamed     bool            // the names tell
	old         *batch.RowCodec // of a struct whose one field has the type; nil if it has no old form
	oldPrefix   string          // of texts that the method would accept without understanding them; empty if there are none
}

func newUnmarshaler(t reflect.Type, value, text convert.Encoding, renamed bool) *unmarshaler {
	u := &unmarshaler{typ: t, value: value, text: text, renamed: renamed}
	old, err := batch.RowCodecIn(reflect.StructOf([]reflect.StructField{{Name: "V", Type: t}}), columns{})
	if err != nil || old.Converts() {
		return u
	}
	u.old = old
	if object, ok := old.Schema().Field(0).Type.(*arrow.StructType); ok && isStruct(t) && object.NumFields() > 0 {
		if prefix := string(jsontext.AppendString([]byte("{"), object.Field(0).Name)) + ":"; u.writesOtherwise(prefix, reflect.New(t).UnsafePointer()) {
			u.oldPrefix = prefix
		}
	} else if t == rawMessageType {
		u.oldPrefix = `"`
	}
	return u
}

func (u *unmarshaler) decode(raw convert.JSON, p unsafe.Pointer) error {
	text, underGoName := strings.CutPrefix(string(raw), jsontext.UnderGoName)
	if text == "" { // a member that is missing
		return nil
	}
	if underGoName && u.readOld(text, p) || u.oldPrefix != "" && strings.HasPrefix(text, u.oldPrefix) && u.isOld(text, p) {
		return nil
	}
	err := u.unmarshal(text, p)
	if err != nil && u.isOld(text, p) {
		return nil
	}
	return convert.Explain(strings.Trim(text, `"`), err)
}

func (u *unmarshaler) unmarshal(text string, p unsafe.Pointer) error {
	data := []byte(text)
	if u.value.Unmarshal != nil {
		if !json.Valid(data) { // the reader allows more than the method has to expect
			return json.Unmarshal(data, new(json.RawMessage))
		}
		return u.value.Unmarshal(data, p)
	}
	switch {
	case text == "null":
		return nil
	case text[0] != '"':
		return errors.New("it is not a string")
	case !strings.Contains(text, `\`):
		return u.text.Unmarshal(data[1:len(data)-1], p)
	}
	unquoted, err := jsontext.ParseValue(text)
	if err != nil {
		return err
	}
	return u.text.Unmarshal([]byte(unquoted.(string)), p)
}

// isOld reads the old form where the names don't tell, and reports whether the text is one. Otherwise it leaves the zero value.
func (u *unmarshaler) isOld(text string, p unsafe.Pointer) bool {
	isBytes := u.typ.Kind() == reflect.Slice && u.typ.Elem().Kind() == reflect.Uint8
	if !u.renamed && u.readOld(text, p) && (isBytes || u.value.Unmarshal == nil && text[0] != '"' || u.writesOtherwise(text, p)) {
		return true
	}
	reflect.NewAt(u.typ, p).Elem().SetZero()
	return false
}

// writesOtherwise reports whether the JSON of the value at p is of another kind than a text.
func (u *unmarshaler) writesOtherwise(text string, p unsafe.Pointer) (other bool) {
	defer func() { other = recover() != nil || other }() // a method need not expect the zero value
	written, err := json.Marshal(reflect.NewAt(u.typ, p).Interface())
	return err == nil && kindOf(string(written)) != kindOf(text)
}

// kindOf returns what JSON values of the same kind have in common. Objects are of the same kind if their first names are.
func kindOf(text string) string {
	switch text[0] {
	case '{':
		name, _, _ := strings.Cut(text, ":")
		return name
	case '"', '[', 'n':
		return text[:1]
	case 't', 'f':
		return "bool"
	}
	return "number"
}

// readOld reads a value by the structure of its type, and reports whether that succeeded. Otherwise it leaves the value unchanged.
func (u *unmarshaler) readOld(text string, p unsafe.Pointer) bool {
	if u.old == nil {
		return false
	}
	parser := jsontext.NewParser(u.old.Schema().Field(0))
	if parser.Append([]byte(text)) != nil {
		return false
	}
	column := array.MakeFromData(parser.Take())
	if data, ok := column.(*array.Binary); ok && u.typ == rawMessageType && !json.Valid(data.Value(0)) {
		return false
	}
	d := u.old.NewDecoder()
	if d.Reset(array.NewRecord(u.old.Schema(), []arrow.Array{column}, 1)) != nil {
		return false
	}
	d.Read(p, 0, 1)
	return true
}
