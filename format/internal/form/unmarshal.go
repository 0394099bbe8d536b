package form

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/batch"
	"fletch/format/internal/jsontext"
	"fletch/internal/data/convert"
)

// unmarshaler reads the JSON of a type that has a method for it. It also reads the old form: Fletch 1.7 ignored methods and tags, and wrote
// such a type by its structure, under the Go name of its field. A text is old only if 1.7 would have written just that for a value, and
// the old form never admits a value that the method refuses in the same kind of JSON.
type unmarshaler struct {
	typ         reflect.Type
	value, text convert.Encoding
	form        jsonForm
	old         *batch.RowCodec // of a struct whose one field has the type; nil if it has no old form
	oldPrefix   string          // of old texts that the method may accept without understanding them; empty if there are none
}

var errNotString = &json.UnmarshalTypeError{Value: "non-string", Type: reflect.TypeFor[string]()}

func newUnmarshaler(t reflect.Type, f jsonForm) *unmarshaler {
	u := &unmarshaler{typ: t, value: convert.JSONOf(t), text: convert.TextOf(t), form: f}
	old, err := batch.RowCodecIn(reflect.StructOf([]reflect.StructField{{Name: "V", Type: t}}), columns{})
	if err != nil || old.Converts() {
		return u
	}
	u.old = old
	if t == rawMessageType {
		u.oldPrefix = `"`
	} else if _, zero := u.readOld(nil); strings.HasPrefix(zero, "{") {
		if written, _ := marshal(reflect.New(t)); written != zero {
			u.oldPrefix, _, _ = strings.Cut(zero, ":")
		}
	}
	return u
}

func (u *unmarshaler) decode(raw convert.JSON, p unsafe.Pointer) error {
	text, underGoName := strings.CutPrefix(string(raw), jsontext.UnderGoName)
	text, inDirectory := strings.CutPrefix(text, jsontext.InDirectory)
	if text == "" { // a member that is missing
		return nil
	}
	to, bare := reflect.NewAt(u.typ, p), strings.Trim(text, `"`)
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

func (u *unmarshaler) read(text string, underGoName bool, to reflect.Value) error {
	err := u.unmarshal(text, to)
	if !underGoName && (u.form.current || err == nil && (u.oldPrefix == "" || !strings.HasPrefix(text, u.oldPrefix))) {
		return err
	}
	old, canonical := u.readOld([]byte(text))
	if !sameJSON(text, canonical) { // the parser is lenient
		return err
	}
	written, writable := marshal(old)
	again := reflect.New(u.typ)
	valid := writable && u.unmarshal(written, again) == nil
	switch {
	case err == nil && (!writable || !underGoName && valid && reflect.DeepEqual(to.Interface(), again.Interface())): // the method understood it
	case err == nil, valid, isOtherKind(err), writable && kindOf(written) != kindOf(text):
		to.Elem().Set(old.Elem())
	default:
		return err
	}
	return nil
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

// readOld reads a value by the structure of its type, or the zero value if text is nil. It returns a pointer to it, and what Fletch 1.7
// wrote for it. That is empty if the text does not fit.
func (u *unmarshaler) readOld(text []byte) (value reflect.Value, canonical string) {
	if u.old == nil {
		return value, ""
	}
	field := u.old.Schema().Field(0)
	parser, encoder, d := jsontext.NewParser(field), jsontext.Compile(field), u.old.NewDecoder()
	if text == nil {
		parser.AppendZero()
	} else if parser.Append(text) != nil {
		return value, ""
	}
	column := array.MakeFromData(parser.Take())
	encoder.Reset(column)
	text, err := encoder.Append(nil, 0)
	if err != nil || d.Reset(array.NewRecord(u.old.Schema(), []arrow.Array{column}, 1)) != nil {
		return value, ""
	}
	value = reflect.New(u.typ)
	d.Read(value.UnsafePointer(), 0, 1)
	return value, string(text)
}

// marshal returns the JSON of a value that its method need not expect.
func marshal(value reflect.Value) (text string, ok bool) {
	defer recoverTo(new(error))
	data, err := json.Marshal(value.Interface())
	return string(data), err == nil
}

// recoverTo turns a method's panic into an error. Many methods expect only their own kind of JSON, and not the old form.
func recoverTo(err *error) {
	if v := recover(); v != nil {
		*err = fmt.Errorf("its method panicked: %v", v)
	}
}

// sameJSON ignores spaces, escapes and the order of members.
func sameJSON(a, b string) bool {
	if a == b || b == "" {
		return a == b
	}
	x, errX := jsontext.ParseValue(a)
	y, errY := jsontext.ParseValue(b)
	return errX == nil && errY == nil && reflect.DeepEqual(x, y)
}

// isOtherKind reports whether an error says that a method wants another kind of JSON, such as a string in place of a number.
func isOtherKind(err error) bool {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	return errors.Is(err, errNotString) || ok && !strings.HasPrefix(e.Value, "number ") // that is a number out of range
}

// kindOf returns what JSON values of the same kind have in common.
func kindOf(text string) byte {
	switch c := text[0]; c {
	case '{', '[', '"', 'n', 't':
		return c
	case 'f':
		return 't'
	}
	return '0'
}
