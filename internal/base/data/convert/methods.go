package convert

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"runtime"
	"sync"
	"unicode/utf8"
	"unsafe"
)

// Encoding is a pair of methods with which a type encodes itself. Either is nil if the type lacks it.
type Encoding struct {
	Marshal func(value unsafe.Pointer) ([]byte, error)
	// Unmarshal may change data.
	Unmarshal func(data []byte, value unsafe.Pointer) error
}

// Complete reports whether the type has both methods.
func (e Encoding) Complete() bool { return e.Marshal != nil && e.Unmarshal != nil }

// TextOf returns the methods MarshalText and UnmarshalText of a type.
func TextOf(t reflect.Type) Encoding {
	if t.PkgPath() == "net/url" && t.Name() == "URL" { // its binary form is its text
		return binaryOf(t)
	}
	e := encodingOf(t, encoding.TextMarshaler.MarshalText, encoding.TextUnmarshaler.UnmarshalText)
	if e.Marshal == nil && marshalerTo != nil { // then encoding/json calls AppendText too
		appendText := func(a encoding.TextAppender) ([]byte, error) { return a.AppendText(nil) }
		return encodingOf(t, appendText, encoding.TextUnmarshaler.UnmarshalText)
	}
	return e
}

// The interfaces of the streaming methods. They are nil with GOEXPERIMENT=nojsonv2, where encoding/json ignores them.
var marshalerTo, unmarshalerFrom reflect.Type

// HasJSONv2 reports whether encoding/json has the methods and tag options of encoding/json/v2.
func HasJSONv2() bool { return marshalerTo != nil }

// JSONOf returns the JSON methods of a type. The JSON is validated and compacted, so it fits on one line.
func JSONOf(t reflect.Type) Encoding {
	e := encodingOf(t, func(m json.Marshaler) ([]byte, error) {
		text, err := m.MarshalJSON()
		if err != nil {
			return nil, err
		}
		if len(text) == 0 && t == reflect.TypeFor[json.RawMessage]() { // as a key, a nil slice becomes an empty one
			return []byte("null"), nil
		}
		var compact bytes.Buffer
		if err := json.Compact(&compact, text); err != nil {
			return nil, fmt.Errorf("%.100q is not valid JSON: %w", text, err)
		}
		return compact.Bytes(), CheckReplaced(text, m)
	}, json.Unmarshaler.UnmarshalJSON)
	if marshalerTo == nil || t == reflect.TypeFor[json.Number]() { // its form must be the same with each version of Go
		return e
	}
	// Package json calls the streaming methods, so they get its options, and may defer to the type's other methods.
	if implements(t, marshalerTo) {
		e.Marshal = func(p unsafe.Pointer) ([]byte, error) {
			value := reflect.NewAt(t, p).Interface()
			text, err := MarshalJSON(value)
			return text, cmp.Or(err, CheckReplaced(text, value))
		}
	}
	if implements(t, unmarshalerFrom) {
		e.Unmarshal = func(data []byte, p unsafe.Pointer) error {
			return json.Unmarshal(data, reflect.NewAt(t, p).Interface())
		}
	}
	return e
}

func binaryOf(t reflect.Type) Encoding {
	return encodingOf(t, encoding.BinaryMarshaler.MarshalBinary, encoding.BinaryUnmarshaler.UnmarshalBinary)
}

// The interfaces of encoding/gob, which jobs should not have to link.
type (
	gobEncoder interface{ GobEncode() ([]byte, error) }
	gobDecoder interface{ GobDecode([]byte) error }
)

func encodingOf[M, U any](t reflect.Type, marshal func(M) ([]byte, error), unmarshal func(U, []byte) error) (e Encoding) {
	if implements(t, reflect.TypeFor[M]()) {
		e.Marshal = func(value unsafe.Pointer) ([]byte, error) { return marshal(reflect.NewAt(t, value).Interface().(M)) }
	}
	if implements(t, reflect.TypeFor[U]()) {
		e.Unmarshal = func(data []byte, value unsafe.Pointer) error {
			return unmarshal(reflect.NewAt(t, value).Interface().(U), data)
		}
	}
	return e
}

// implements reports whether a type has the method of an interface, and the method is about the whole value. One that a struct gets from
// an embedded field would lose the other fields.
func implements(t, with reflect.Type) bool {
	if !reflect.PointerTo(t).Implements(with) {
		return false
	}
	if t.Kind() != reflect.Struct {
		return true
	}
	for f := range t.Fields() {
		switch {
		case !f.Anonymous:
		case t.NumField() == 1 && implements(f.Type, with):
			return true
		case f.Type.Implements(with) || reflect.PointerTo(f.Type).Implements(with):
			return declares(t, with) || declares(reflect.PointerTo(t), with)
		}
	}
	return true
}

// declares reports whether the method of an interface is in the source of a type, and not a wrapper that the compiler generates.
func declares(t, with reflect.Type) bool {
	var m reflect.Method
	var ok bool
	// With a name that is not a constant, the linker would keep all methods of all types.
	switch with {
	case reflect.TypeFor[json.Marshaler]():
		m, ok = t.MethodByName("MarshalJSON")
	case reflect.TypeFor[json.Unmarshaler]():
		m, ok = t.MethodByName("UnmarshalJSON")
	case marshalerTo:
		m, ok = t.MethodByName("MarshalJSONTo")
	case unmarshalerFrom:
		m, ok = t.MethodByName("UnmarshalJSONFrom")
	case reflect.TypeFor[encoding.TextAppender]():
		m, ok = t.MethodByName("AppendText")
	case reflect.TypeFor[encoding.TextMarshaler]():
		m, ok = t.MethodByName("MarshalText")
	case reflect.TypeFor[encoding.TextUnmarshaler]():
		m, ok = t.MethodByName("UnmarshalText")
	case reflect.TypeFor[encoding.BinaryMarshaler]():
		m, ok = t.MethodByName("MarshalBinary")
	case reflect.TypeFor[encoding.BinaryUnmarshaler]():
		m, ok = t.MethodByName("UnmarshalBinary")
	}
	return ok && !isWrapper(m)
}

// isWrapper reports whether the compiler has generated a method, as it does for one of an embedded field. Package
// reflect does not tell, and the answer decides how values are stored: see docs/internals/tricks.md.
func isWrapper(m reflect.Method) bool {
	file, _ := runtime.FuncForPC(m.Func.Pointer()).FileLine(m.Func.Pointer())
	return file == "<autogenerated>"
}

// byMethods returns the conversion by a type's own methods, or nil if it has no complete pair.
func byMethods(t reflect.Type, use Use) *Conversion {
	if reflect.PointerTo(t).NumMethod() == 0 {
		return nil
	}
	c, ok := methodConversions.Load(methodUse{t, use})
	if !ok {
		c, _ = methodConversions.LoadOrStore(methodUse{t, use}, findMethods(t, use))
	}
	return c.(*Conversion)
}

// methodConversions caches byMethods by methodUse. A job asks for its decimals and times hundreds of times, and they have many methods.
var methodConversions sync.Map

type methodUse struct {
	typ reflect.Type
	use Use
}

func findMethods(t reflect.Type, use Use) *Conversion {
	if t == reflect.TypeFor[big.Float]() && use == Key {
		return exactFloat.ordered(t)
	}
	binary := binaryOf(t)
	if !binary.Complete() {
		binary = encodingOf(t, gobEncoder.GobEncode, gobDecoder.GobDecode) // unlike its text, this has the precision of a big.Float
	}
	text := Readable(t)
	if !TextOf(t).Complete() && losesInJSON(t) {
		text = Encoding{}
	}
	switch {
	case binary.Complete() && (use == Shuffle || !text.Complete()):
		return binary.bytes()
	case !text.Complete():
		return nil
	case use == Key:
		return text.ordered(t)
	default:
		return text.Strings()
	}
}

// losesInJSON reports whether a struct's JSON is known to lack a part of its value, or to depend on parts that are not checked.
func losesInJSON(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	for f := range t.Fields() {
		if _, skip := ColumnName(f); !skip && (f.IsExported() && f.Tag.Get("json") == "-" || f.Anonymous && losesInJSON(f.Type)) {
			return true
		}
	}
	return IsOptional(t)
}

// Readable returns the encoding of a type as text, or else as JSON. A JSON string loses its quotes, unless it would then read as other JSON.
func Readable(t reflect.Type) Encoding {
	text, value := TextOf(t), JSONOf(t)
	if text.Complete() || value.Marshal == nil {
		return text
	}
	e := Encoding{
		Marshal: func(p unsafe.Pointer) ([]byte, error) {
			data, err := value.Marshal(p)
			if err == nil && data[0] == '"' && !bytes.Contains(data, []byte{'\\'}) && !json.Valid(data[1:len(data)-1]) {
				data = data[1 : len(data)-1]
			}
			return data, err
		},
		Unmarshal: func(data []byte, p unsafe.Pointer) (err error) {
			if !utf8.Valid(data) {
				return ErrNotUTF8
			}
			if !json.Valid(data) {
				if data, err = MarshalJSON(string(data)); err != nil {
					return err
				}
			}
			return value.Unmarshal(data, p)
		},
	}
	if value.Unmarshal == nil {
		e.Unmarshal = nil
	}
	return e
}

// Strings returns the conversion to strings.
func (e Encoding) Strings() *Conversion {
	return To(func(p unsafe.Pointer) (string, error) {
		text, err := e.Marshal(p)
		return string(text), err
	}, func(text string, p unsafe.Pointer) error { return Explain(text, e.Unmarshal([]byte(text), p)) })
}

func (e Encoding) bytes() *Conversion {
	return To(func(p unsafe.Pointer) ([]byte, error) {
		data, err := e.Marshal(p)
		return append([]byte{}, data...), err // the method may use its buffer again
	}, func(data []byte, p unsafe.Pointer) error {
		if data == nil { // a null in a file
			return nil
		}
		return e.Unmarshal(data, p)
	})
}

// Explain adds to an error the text that could not be decoded.
func Explain(text string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%.60q is not valid: %w", text, err)
}

// MarshalJSON is json.Marshal without the escapes for HTML.
func MarshalJSON(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSuffix(b.Bytes(), []byte{'\n'}), err
}
