package csvio

import (
	"bytes"
	"encoding/base64"
	"slices"
	"time"
	"unicode"
	"unicode/utf8"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/jsontext"
)

// newEncoder returns the encoder of a column whose type has no fast path in values. Its caller handles nulls. Types that CSV writes as
// in JSON are left to jsontext.
func newEncoder(f arrow.Field, delimiter byte) jsontext.Encoder {
	f.Nullable = false
	switch f.Type.(type) {
	case *arrow.BinaryType:
		return &blob{}
	case *arrow.DurationType:
		return &duration{}
	case *arrow.Date32Type:
		return &jsontext.Dates{Name: f.Name}
	case *arrow.Float32Type:
		return &float{}
	case *arrow.StructType:
		return &jsontext.Times{Name: f.Name}
	case arrow.ListLikeType:
		return &list{json: jsontext.Compile(f), delimiter: delimiter}
	}
	return jsontext.Compile(f)
}

type blob struct{ column *array.Binary }

func (e *blob) Reset(c arrow.Array) { e.column = c.(*array.Binary) }
func (e *blob) Append(dst []byte, row int) ([]byte, error) {
	return base64.StdEncoding.AppendEncode(dst, e.column.Value(row)), nil
}

type duration struct{ values []int64 }

func (e *duration) Reset(c arrow.Array) { e.values = arrow.GetValues[int64](c.Data(), 1) }
func (e *duration) Append(dst []byte, row int) ([]byte, error) {
	return append(dst, time.Duration(e.values[row]).String()...), nil
}

type float struct{ column *array.Float32 }

func (e *float) Reset(c arrow.Array) { e.column = c.(*array.Float32) }
func (e *float) Append(dst []byte, row int) ([]byte, error) {
	return jsontext.AppendFloat(dst, float64(e.column.Value(row)), 32), nil
}

// list writes a list's JSON as a field.
type list struct {
	json      jsontext.Encoder
	delimiter byte
	scratch   []byte
}

func (e *list) Reset(c arrow.Array) { e.json.Reset(c) }
func (e *list) Append(dst []byte, row int) (_ []byte, err error) {
	e.scratch, err = e.json.Append(e.scratch[:0], row)
	return appendField(dst, e.scratch, e.delimiter), err
}

// appendField appends a field, in quotes if necessary. Like encoding/csv, it also quotes a field that begins with a
// space, and the field \. because that ends the data of a PostgreSQL COPY.
func appendField(dst, field []byte, delimiter byte) []byte {
	if !needsQuotes(field, delimiter) {
		return append(dst, field...)
	}
	return appendQuoted(dst, field)
}

func appendQuoted(dst, field []byte) []byte {
	dst = append(dst, '"')
	done := 0
	for i, c := range field {
		if c == '"' {
			dst = append(append(dst, field[done:i]...), '"')
			done = i
		}
	}
	return append(append(dst, field[done:]...), '"')
}

// enclose puts quotes around a field of a text. The field must have none.
func enclose(text []byte, from, to int) []byte {
	return slices.Insert(slices.Insert(text, to, '"'), from, '"')
}

func needsQuotes(field []byte, delimiter byte) bool {
	// Without quotes, a byte order mark at the beginning of a record would not be part of its text.
	return hasSpecial(field, delimiter) || beginsWithSpace(field) ||
		string(field) == `\.` || bytes.HasPrefix(field, byteOrderMark)
}

// hasSpecial reports whether a field has the delimiter, a quote or a line end. It looks at eight bytes at a time.
func hasSpecial(field []byte, delimiter byte) bool {
	p, at := unsafe.Pointer(unsafe.SliceData(field)), 0
	for ; at+8 <= len(field); at += 8 {
		word := wordAt(p, at)
		if marksOf(word, uint64(delimiter)*ones)|^nonZero(word^'\r'*ones)&tops != 0 {
			return true
		}
	}
	for _, c := range field[at:] {
		if c == delimiter || c == '"' || c == '\n' || c == '\r' {
			return true
		}
	}
	return false
}

func beginsWithSpace(field []byte) bool {
	if len(field) == 0 {
		return false
	}
	if c := field[0]; c < utf8.RuneSelf {
		return c == ' ' || '\t' <= c && c <= '\r'
	}
	r, _ := utf8.DecodeRune(field)
	return unicode.IsSpace(r)
}
