package exec

import (
	"fmt"
	"reflect"
	"unsafe"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/text/truncate"
)

// The limits of what is kept of a record and of an error, in bytes.
const (
	maxRecordText = 4 << 10
	maxErrorText  = 1 << 10
	maxBeginning  = 80 // of a record in an error message
)

// encode returns the JSON of a value; nil if it has none.
func encode(v any) []byte {
	text, err := convert.MarshalJSON(v)
	if err != nil {
		return nil
	}
	return text
}

// textOf returns a record as JSON. A record without JSON, such as NaN, is formatted by package fmt. Both may call methods of
// the user.
func textOf(rec any) (text []byte) {
	defer func() {
		if recover() != nil {
			text = nil
		}
		if text == nil {
			text = fmt.Appendf(nil, "%+v", rec)
		}
	}()
	return encode(rec)
}

// beginning returns as much of a record's text as an error message shows.
func beginning(text []byte) string { return truncate.Marked(string(text), maxBeginning, "...") }

// Excerpt returns as much of a record as an error message shows.
func Excerpt(rec any) string { return beginning(textOf(rec)) }

// ErrorText returns as much of an error's text as is stored, without secrets.
func ErrorText(err error) string {
	return truncate.Marked(mask.Own().Text(fmt.Sprint(err)), maxErrorText, "...")
}

// NumberedType returns the type of records that are values with their numbers in the input.
func NumberedType(value reflect.Type) reflect.Type {
	return reflect.StructOf([]reflect.StructField{{Name: "Number", Type: reflect.TypeFor[inputNumber]()}, {Name: "Value", Type: value}})
}

// inputNumber marks a NumberedType, as no job can name it.
type inputNumber int64

// Branch is the first field of a record for one of several outputs: the index of the field that is set.
type Branch uint8

// shown returns a record as errors and the quarantine show it to users, who know nothing of its number or its branch.
func (t *Type) shown(rec unsafe.Pointer) any {
	v := reflect.NewAt(t.Type, rec).Elem()
	if v.Kind() != reflect.Struct || v.NumField() == 0 {
		return v.Interface()
	}
	switch first := v.Field(0); first.Type() {
	case reflect.TypeFor[inputNumber]():
		v = v.Field(1)
	case reflect.TypeFor[Branch]():
		v = v.Field(int(first.Uint()))
	}
	return v.Interface()
}
