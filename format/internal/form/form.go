// Package form has the forms that Go types take in files: which columns a struct has, and which methods encode a value. The readers and
// writers see only the resulting Arrow schema. docs/reference/types.md describes the forms.
package form

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"
	"unicode/utf8"
	"unsafe"

	"fletch/engine"
	"fletch/format/internal/jsontext"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/zerocopy"
)

// Source is for records of any type. A format converts it to that of its records at the end, so that little of the format is generic.
type Source = engine.Source[struct{}]

// Sink is like Source.
type Sink = engine.Sink[struct{}]

// Read sets and returns the codec of a source in a format with columns. The error is one that From reports.
func Read[O ~source.Option](t reflect.Type, in *Source, set []O) (_ *batch.RowCodec, err error) {
	natural := source.IsNatural(set...)
	if natural {
		in.Options += " natural"
	}
	if in.Codec, err = codecOf(t, columns{natural: natural}, nil); err != nil {
		return nil, err
	}
	switch other, _ := codecOf(t, columns{natural: !natural}, nil); { //nolint:errcheck // a form that T can't have is no advice
	case t.Kind() == reflect.Map || convert.IsAny(t):
		in.Advice = "only JSON has whole records as maps: for the columns of other files, use the struct that fletch schema --go prints"
	case other == nil || other.Schema().Fingerprint() == in.Codec.Schema().Fingerprint():
	case natural:
		in.Advice = "if the files were written without sink.Natural(), leave out source.Natural()"
	default:
		in.Advice = "if the files have json names, text for enums and UUIDs, or nulls for sql.Null, read them with source.Natural()"
	}
	in.Codec, err = source.Codec(in.Codec, set...)
	in.Err = errors.Join(in.Err, err)
	return in.Codec, nil
}

// AdviceForJSON returns the Advice of a source that reads JSON with a codec.
func AdviceForJSON(codec *batch.RowCodec) string {
	if codec == nil {
		return ""
	}
	if natural, err := ReadJSON(codec.Type(), true); err != nil || natural.Schema().Fingerprint() == codec.Schema().Fingerprint() {
		return ""
	}
	return "if the files have plain values and nulls for a sql.Null, read them with source.Natural()"
}

// Write sets and returns the codec of a sink in a format with columns. The error is one that To reports.
func Write(t reflect.Type, out *Sink, options []sink.Option) (_ *batch.RowCodec, err error) {
	out.Codec, err = codecOf(t, columns{natural: isNatural(options), writing: true}, nil)
	if err == nil && !out.Location.Table {
		SetMembers(out, options)
	}
	out.Err = errors.Join(out.Err, Mistake(t, err))
	return out.Codec, err
}

// ReadJSON returns the codec with which JSON is read.
func ReadJSON(t reflect.Type, natural bool) (*batch.RowCodec, error) {
	return codecOf(t, jsonForm{natural: natural}.of(t), nil)
}

// WriteJSON returns the codec with which JSON is written. It has the columns that by names for directories.
func WriteJSON(t reflect.Type, options []sink.Option, by []string) (*batch.RowCodec, error) {
	return codecOf(t, jsonForm{natural: isNatural(options), writing: true}, by)
}

// Mistake returns the error of a form's codec, unless From and To report it because no form has the type.
func Mistake(t reflect.Type, err error) error {
	if _, plain := batch.RowCodecOf(t); plain != nil {
		return nil //nolint:nilerr // From and To report it
	}
	return err
}

func isNatural(options []sink.Option) bool { return sink.Has("", "sink.Natural()", options...) }

// codecs caches *batch.RowCodec by codecKey.
var codecs sync.Map

// codecKey has the arguments of codecOf.
type codecKey struct {
	typ  reflect.Type
	form convert.Form
	by   string
}

// statelessForm is a form that gives the same codec each time.
type statelessForm interface {
	columns | jsonForm
	convert.Form
}

func codecOf[F statelessForm](t reflect.Type, f F, by []string) (*batch.RowCodec, error) {
	key := codecKey{t, f, fmt.Sprintf("%q", by)}
	if codec, ok := codecs.Load(key); ok {
		return codec.(*batch.RowCodec), nil
	}
	codec, err := batch.RowCodecIn(t, record{Form: f, typ: t, by: slices.Clone(by)})
	if err == nil {
		codecs.Store(key, codec)
	}
	return codec, err
}

// columns is the form in CSV, Parquet and Arrow files. Unless it is natural, a type that has a structure is stored by it, under its Go
// names, as stored files have it.
type columns struct{ natural, writing bool }

func (f columns) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	stored := columns{natural: true, writing: f.writing}
	switch c := convert.Of(t, convert.File); {
	case c != nil:
		return c, stored
	case convert.IsAny(t):
		return anyInColumn, f
	case !f.natural || isBuiltIn(t) || f.Nullable(t):
		return nil, nil
	case t == rawMessageType:
		return rawMessageInColumn, f
	}
	// A struct's JSON methods are for its fields, which are of more use as columns.
	text := convert.Readable(t)
	if text.Complete() && (t.Kind() != reflect.Struct || convert.TextOf(t).Complete()) {
		return text.Strings(), f
	}
	// A method without an inverse may hide a secret. The column of a string can be read back all the same.
	if f.writing && t.Kind() == reflect.String && text.Marshal != nil {
		return text.Strings(), f
	}
	return nil, nil
}

func (f columns) Nullable(t reflect.Type) bool          { return f.natural && isSQLNull(t) }
func (columns) MapKey(reflect.Type) *convert.Conversion { return nil }

func (f columns) Members(t reflect.Type) (members []convert.Member, ok bool) {
	if !f.natural {
		return nil, false
	}
	for _, field := range allFields(t) {
		if !field.hidden {
			members = append(members, convert.Member{Name: field.name, Index: field.index, Form: f})
		}
	}
	if len(members) == 1 {
		members[0].Marks = map[string]string{convert.Field: ""}
	}
	return members, true
}

// isSQLNull recognises sql.Null, sql.NullString and its relatives, and types of other packages that are built like them or embed one.
func isSQLNull(t reflect.Type) bool {
	if t.Kind() == reflect.Struct && t.NumField() == 1 && t.Field(0).Anonymous {
		return isSQLNull(t.Field(0).Type)
	}
	return t.Kind() == reflect.Struct && t.NumField() == 2 && t.Field(0).IsExported() &&
		t.Field(1).Name == "Valid" && t.Field(1).Type.Kind() == reflect.Bool &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[interface{ Scan(any) error }]())
}

// isBuiltIn recognises the types whose methods say what the formats do anyway.
func isBuiltIn(t reflect.Type) bool {
	if t == reflect.TypeFor[time.Time]() {
		return true
	}
	path := t.PkgPath()
	return path == reflect.TypeFor[engine.Date]().PkgPath() || path == reflect.TypeFor[engine.Places0]().PkgPath()
}

var rawMessageType = reflect.TypeFor[json.RawMessage]()

// anyInColumn stores an interface as JSON. Text that is not JSON, as other programs write, is read as a string.
var anyInColumn = convert.To(func(p unsafe.Pointer) (batch.Optional[convert.JSON], error) {
	text, err := encodeAny(p)
	return batch.Optional[convert.JSON]{Value: text, Valid: *(*any)(p) != nil}, err
}, func(text batch.Optional[convert.JSON], p unsafe.Pointer) error {
	if !text.Valid {
		return nil
	}
	err := decodeAny(text.Value, p)
	if err != nil && !json.Valid([]byte(text.Value)) {
		*(*any)(p) = string(text.Value)
		return nil
	}
	return err
})

func encodeAny(p unsafe.Pointer) (convert.JSON, error) {
	text, err := jsontext.AppendValue(nil, *(*any)(p))
	if err == nil && !utf8.Valid(text) {
		err = convert.ErrNotUTF8
	}
	return convert.JSON(zerocopy.String(text)), err
}

func decodeAny(text convert.JSON, p unsafe.Pointer) (err error) {
	if text != "" { // a member that is missing
		*(*any)(p), err = jsontext.ParseValue(string(text))
	}
	return err
}

var rawMessageInColumn = convert.To(func(p unsafe.Pointer) (batch.Optional[convert.JSON], error) {
	if len(*(*json.RawMessage)(p)) == 0 {
		return batch.Optional[convert.JSON]{}, nil
	}
	text, err := convert.MarshalJSON(*(*json.RawMessage)(p))
	return batch.Some(convert.JSON(text)), err
}, func(text batch.Optional[convert.JSON], p unsafe.Pointer) error {
	if !text.Valid {
		return nil
	}
	return convert.Explain(string(text.Value), json.Unmarshal([]byte(text.Value), (*json.RawMessage)(p)))
})
