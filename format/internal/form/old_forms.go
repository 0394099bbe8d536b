// Version 1.7 ignored json tags and methods. So the files that it wrote have the Go names of fields, and values by the
// structure of their types.

package form

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
)

// of returns the form of a record or a field. No old form has pointers or maps.
func (f jsonForm) of(t reflect.Type) jsonForm {
	for t.Name() == "" && (t.Kind() == reflect.Slice || t.Kind() == reflect.Array) {
		t = t.Elem()
	}
	f.current = f.current || t.Kind() == reflect.Pointer || t.Kind() == reflect.Map
	return f
}

// oldHiddenField makes a field readable that encoding/json hides, under a name that no other member has.
func oldHiddenField(field jsonField) jsonField {
	field.name = "(" + strings.Join(field.goName, ".") + ")"
	field.options = []string{"omitempty"}
	return field
}

// markOldNames adds the marks of a field of the struct t, and reports whether the field had another name.
func markOldNames(marks map[string]string, t reflect.Type, field jsonField) (renamed bool) {
	for other := range t.Fields() {
		if jsonTag(other) == "-" && strings.EqualFold(other.Name, field.name) {
			marks[convert.Ignored] = other.Name
		}
	}
	goName := strings.Join(field.goName, "\n")
	if goName == field.name {
		return false
	}
	marks[convert.GoName] = goName
	return true
}

// oldReader is how an unmarshaler reads a type by its structure. A text is old only if 1.7 would have written just that
// for a value, and the old form never admits a value that the method refuses in the same kind of JSON.
type oldReader struct {
	old *batch.RowCodec // of a struct whose one field has the type; nil if it has no old form
	// oldPrefix begins the old texts that the method may accept without understanding them, if there are any.
	oldPrefix string
}

func (u *unmarshaler) findOldForm() {
	old, err := batch.RowCodecIn(reflect.StructOf([]reflect.StructField{{Name: "V", Type: u.typ}}), columns{})
	if err != nil || old.Converts() {
		return
	}
	u.old = old
	if u.typ == rawMessageType {
		u.oldPrefix = `"`
	} else if _, zero := u.readOld(nil); strings.HasPrefix(zero, "{") {
		if written, _ := marshal(reflect.New(u.typ)); written != zero {
			u.oldPrefix, _, _ = strings.Cut(zero, ":")
		}
	}
}

// read is unmarshal, unless the text has the old form.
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

// readOld reads a value by the structure of its type, or the zero value if text is nil. It returns a pointer to it,
// and what Fletch 1.7 wrote for it. That is empty if the text does not fit.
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

// sameJSON ignores spaces, escapes and the order of members.
func sameJSON(a, b string) bool {
	if a == b || b == "" {
		return a == b
	}
	x, errX := jsontext.ParseValue(a)
	y, errY := jsontext.ParseValue(b)
	return errX == nil && errY == nil && reflect.DeepEqual(x, y)
}

// isOtherKind reports whether an error says that a method wants another kind of JSON, such as a string in place of a
// number.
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
