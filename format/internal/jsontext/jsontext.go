// Package jsontext writes Arrow values as JSON text and reads them back, for the formats that contain such text. It
// knows only the columns that records of Go types have (see internal/base/data/batch). Compile writes; Records and Parser
// read, straight into the buffers of columns. A new type of columns has one case in compile and one in valuesOf.
//
//	bool, numbers      JSON's own; a float that is NaN or infinite is an error, because JSON has no such numbers
//	decimals           numbers with all their digits and places
//	strings            quoted; bytes that are not UTF-8 are kept, so a JSON file needs writecheck.JSON
//	bytes              base64 in quotes
//	durations          nanoseconds
//	times              RFC 3339 in quotes, with as many digits of the second as necessary
//	structs, lists     objects and arrays
//	maps               objects, if the keys are strings, integers or dates
//	null               null; an Optional that holds a nil value is also written as null
//
// The marks of package internal/base/data/convert change how a column is written and read. Reading accepts more: see package jsonio.
package jsontext

import (
	"encoding/base64"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
)

// Encoder writes the values of one column, batch by batch. It is not safe for concurrent use.
type Encoder interface {
	// Reset sets the column to encode. Its type must be that of the field given to Compile. It must not be released
	// before the next Reset.
	Reset(column arrow.Array)
	// Append appends the text of a row's value to dst. The error names the column.
	Append(dst []byte, row int) ([]byte, error)
}

// Compile returns the encoder of a column.
func Compile(f arrow.Field) Encoder {
	e := compile(f)
	if _, boxed := e.(*boxed); !boxed && Marked(f, convert.Quoted) {
		e = &quotedText{Encoder: e}
	}
	if f.Nullable {
		return &nullable{value: e}
	}
	return e
}

func compile(f arrow.Field) Encoder {
	switch t := f.Type.(type) {
	case *arrow.BooleanType:
		return &boolean{}
	case *arrow.Int8Type:
		return &integer[int8]{}
	case *arrow.Int16Type:
		return &integer[int16]{}
	case *arrow.Int32Type:
		return &integer[int32]{}
	case *arrow.Int64Type, *arrow.DurationType:
		return &integer[int64]{}
	case *arrow.Uint8Type:
		return &integer[uint8]{}
	case *arrow.Uint16Type:
		return &integer[uint16]{}
	case *arrow.Uint32Type:
		return &integer[uint32]{}
	case *arrow.Uint64Type:
		return &integer[uint64]{}
	case *arrow.Float32Type:
		return &float[float32]{name: f.Name, bits: 32}
	case *arrow.Float64Type:
		return &float[float64]{name: f.Name, bits: 64}
	case *arrow.Date32Type:
		return inQuotes{&Dates{Name: f.Name}}
	case *arrow.Decimal128Type:
		return &decimals{places: int(t.Scale)}
	case *arrow.StringType:
		if Marked(f, convert.Raw) {
			return &rawText{}
		}
		return &text{}
	case *arrow.BinaryType:
		return &base64Bytes{}
	case arrow.ListLikeType:
		if IsObject(t) {
			return &list{element: newEntry(f), open: '{', end: '}'}
		}
		element := t.ElemField()
		element.Name = f.Name
		return &list{element: Compile(element), open: '[', end: ']'}
	case *arrow.StructType:
		if IsTime(t) {
			return inQuotes{&Times{Name: f.Name}}
		}
		if inner, ok := Boxed(f); ok {
			return &boxed{Compile(inner)}
		}
		return newObject(f.Name, t.Fields())
	}
	panic(fmt.Sprintf("jsontext: column %s has type %s, which no record has", f.Name, f.Type))
}

type boolean struct{ column *array.Boolean }

func (e *boolean) Reset(c arrow.Array) { e.column = c.(*array.Boolean) }
func (e *boolean) Append(dst []byte, row int) ([]byte, error) {
	return strconv.AppendBool(dst, e.column.Value(row)), nil
}

type anyInteger interface {
	int8 | int16 | int32 | int64 | uint8 | uint16 | uint32 | uint64
}

type integer[T anyInteger] struct{ values []T }

func (e *integer[T]) Reset(c arrow.Array) { e.values = arrow.GetValues[T](c.Data(), 1) }
func (e *integer[T]) Append(dst []byte, row int) ([]byte, error) {
	v := e.values[row]
	if v < 0 {
		return strconv.AppendInt(dst, int64(v), 10), nil
	}
	return strconv.AppendUint(dst, uint64(v), 10), nil
}

type float[T float32 | float64] struct {
	name   string
	bits   int
	values []T
}

func (e *float[T]) Reset(c arrow.Array) { e.values = arrow.GetValues[T](c.Data(), 1) }

func (e *float[T]) Append(dst []byte, row int) ([]byte, error) {
	v := float64(e.values[row])
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return dst, fmt.Errorf("column %s: JSON can't represent %v: map it to another value, or write CSV", e.name, v)
	}
	return AppendFloat(dst, v, e.bits), nil
}

// AppendFloat appends the shortest digits that are read as a float of that many bits again. It uses exponents in the
// same cases as encoding/json and ECMAScript. It writes NaN, +Inf and -Inf, which are not JSON.
func AppendFloat(dst []byte, v float64, bits int) []byte {
	abs := math.Abs(v)
	small, large := 1e-6, 1e21
	if bits == 32 {
		small, large = float64(float32(small)), float64(float32(large))
	}
	if abs == 0 || small <= abs && abs < large {
		return strconv.AppendFloat(dst, v, 'f', -1, bits)
	}
	dst = strconv.AppendFloat(dst, v, 'e', -1, bits)
	if n := len(dst); n >= 4 && dst[n-4] == 'e' && dst[n-3] == '-' && dst[n-2] == '0' {
		dst[n-2] = dst[n-1] // e-09 becomes e-9
		dst = dst[:n-1]
	}
	return dst
}

type decimals struct {
	places int
	column *array.Decimal128
}

func (e *decimals) Reset(c arrow.Array) { e.column = c.(*array.Decimal128) }
func (e *decimals) Append(dst []byte, row int) ([]byte, error) {
	return decimal.Append(dst, e.column.Value(row), e.places), nil
}

type text struct{ column *array.String }

func (e *text) Reset(c arrow.Array) { e.column = c.(*array.String) }
func (e *text) Append(dst []byte, row int) ([]byte, error) {
	return AppendString(dst, e.column.Value(row)), nil
}

type base64Bytes struct{ column *array.Binary }

func (e *base64Bytes) Reset(c arrow.Array) { e.column = c.(*array.Binary) }
func (e *base64Bytes) Append(dst []byte, row int) ([]byte, error) {
	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, e.column.Value(row))
	return append(dst, '"'), nil
}

// inQuotes writes text that needs no escapes as a string.
type inQuotes struct{ Encoder }

func (e inQuotes) Append(dst []byte, row int) ([]byte, error) {
	dst, err := e.Encoder.Append(append(dst, '"'), row)
	return append(dst, '"'), err
}

// Times writes times in RFC 3339, without quotes.
type Times struct {
	Name string // of the column

	seconds []int64
	nanos   []int32
}

// IsTime distinguishes a column of times from one of structs.
func IsTime(t *arrow.StructType) bool {
	return t.NumFields() == 2 && t.Field(0).Type.ID() == arrow.TIMESTAMP
}

// Reset implements Encoder.
func (e *Times) Reset(c arrow.Array) {
	s := c.(*array.Struct)
	e.seconds = arrow.GetValues[int64](s.Field(0).Data(), 1)
	e.nanos = arrow.GetValues[int32](s.Field(1).Data(), 1)
}

// Append implements Encoder.
func (e *Times) Append(dst []byte, row int) ([]byte, error) {
	t := time.Unix(e.seconds[row], int64(e.nanos[row])).UTC()
	if y := t.Year(); y < 0 || y > 9999 {
		return dst, fmt.Errorf("column %s: RFC 3339 can't represent the year %d", e.Name, y)
	}
	return t.AppendFormat(dst, time.RFC3339Nano), nil
}
