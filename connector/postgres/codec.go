package postgres

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// codec converts between a Go value and PostgreSQL's binary form. It returns an error rather than change a value. The codecs of pgx round
// floats, numbers and times silently, and check a type only when they meet a value.
type codec struct {
	// decode sets an addressable value, which then shares no memory with the bytes or with its earlier contents.
	decode func(from []byte, to reflect.Value) error
	// encode appends an addressable value.
	encode func(to []byte, from reflect.Value) ([]byte, error)
	// isNull is nil unless the Go type has nulls. Its zero value is then a null.
	isNull func(reflect.Value) bool
}

type direction int

const (
	reading direction = iota
	writing
	checking // is writing with the costly checks, which the server otherwise makes while it stages the values
)

var (
	errNull      = errors.New("a value is NULL: use a pointer or an engine.Optional")
	errMalformed = errors.New("the server has sent a malformed value")
)

// read decodes a value, which is NULL if the bytes are nil. It treats JSON's null like NULL.
func (c *codec) read(from []byte, to reflect.Value) error {
	var err error
	if from != nil {
		if err = c.decode(from, to); !errors.Is(err, errJSONNull) {
			return err
		}
		err = errReadAsNull
	}
	if c.isNull == nil {
		return errNull
	}
	to.SetZero()
	return err
}

// write appends a value after its length, as rows and arrays have it.
func (c *codec) write(to []byte, from reflect.Value) ([]byte, error) {
	start := len(to)
	to = binary.BigEndian.AppendUint32(to, math.MaxUint32) // NULL
	if c.isNull != nil && c.isNull(from) {
		return to, nil
	}
	to, err := c.encode(to, from)
	if err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint32(to[start:], uint32(len(to)-start-4))
	return to, nil
}

// codecOf returns the codec between two types, if they match.
func codecOf(t *dataType, g reflect.Type, d direction) (codec, bool) {
	switch {
	case g.Kind() == reflect.Pointer:
		value, ok := codecOf(t, g.Elem(), d)
		return pointerCodec(value), ok
	case isOptional(g):
		value, ok := codecOf(t, g.Field(0).Type, d)
		return optionalCodec(value), ok
	case t.element != nil:
		if g.Kind() != reflect.Slice {
			return codec{}, false
		}
		element, ok := codecOf(t.element, g.Elem(), d)
		return arrayCodec(element, t.stagedElementOID()), ok
	}
	c, ok := scalarCodec(t, g, d)
	if check := t.textCheck(d); check != nil {
		c.encode = checked(c.encode, check)
	}
	if hasNil(g) {
		c.isNull = reflect.Value.IsNil
	}
	return c, ok
}

func hasNil(g reflect.Type) bool {
	return g.Kind() == reflect.Slice || g.Kind() == reflect.Map || g.Kind() == reflect.Interface
}

func scalarCodec(t *dataType, g reflect.Type, d direction) (codec, bool) {
	switch t.oid {
	case pgtype.BoolOID:
		return boolCodec(), g.Kind() == reflect.Bool
	case pgtype.Int2OID:
		return integerCodec(2), isInteger(g)
	case pgtype.Int4OID:
		return integerCodec(4), isInteger(g)
	case pgtype.Int8OID:
		return integerCodec(8), isInteger(g)
	case pgtype.Float4OID:
		return float4Codec(), g.Kind() == reflect.Float32 || g.Kind() == reflect.Float64 && d == reading
	case pgtype.Float8OID:
		return float8Codec(), g.Kind() == reflect.Float64 || g.Kind() == reflect.Float32 && d != reading
	case pgtype.NumericOID:
		return numericCodec(g, t.modifier)
	case pgtype.ByteaOID:
		return bytesCodec(), isBytes(g)
	case pgtype.DateOID:
		return dateCodec(g), g == dateType || g == timeType
	case pgtype.TimestampOID, pgtype.TimestamptzOID:
		return timestampCodec(t.modifier), g == timeType
	case pgtype.UUIDOID:
		return uuidCodec(g)
	case pgtype.JSONOID:
		return jsonCodec(g), true
	case pgtype.JSONBOID:
		return jsonbCodec(g), true
	}
	return textCodec(g)
}

// checked returns an encoder that passes each value's bytes to check.
func checked(encode func([]byte, reflect.Value) ([]byte, error), check func([]byte) error) func([]byte, reflect.Value) ([]byte, error) {
	return func(to []byte, from reflect.Value) ([]byte, error) {
		start := len(to)
		to, err := encode(to, from)
		if err != nil {
			return nil, err
		}
		return to, check(to[start:])
	}
}

// isOptional recognises engine.Optional, sql.Null, sql.NullString and the like: a value, followed by the field Valid.
func isOptional(g reflect.Type) bool {
	return g.PkgPath() == dateType.PkgPath() && strings.HasPrefix(g.Name(), "Optional[") || g.PkgPath() == "database/sql" && strings.HasPrefix(g.Name(), "Null")
}

func pointerCodec(value codec) codec {
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			to.Set(reflect.New(to.Type().Elem()))
			return value.decode(from, to.Elem())
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) { return value.encode(to, from.Elem()) },
		isNull: func(v reflect.Value) bool { return v.IsNil() || value.isNull != nil && value.isNull(v.Elem()) },
	}
}

func optionalCodec(value codec) codec {
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			to.Field(1).SetBool(true)
			return value.decode(from, to.Field(0))
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) { return value.encode(to, from.Field(0)) },
		isNull: func(v reflect.Value) bool {
			return !v.Field(1).Bool() || value.isNull != nil && value.isNull(v.Field(0))
		},
	}
}

// arrayCodec is for arrays of one dimension. An array begins with 32-bit words: the number of dimensions, flags, the type of the elements,
// and the length and the first index of each dimension. An empty array has no dimensions.
func arrayCodec(element codec, oid uint32) codec {
	return codec{
		decode: func(from []byte, to reflect.Value) error { return decodeArray(&element, from, to) },
		encode: func(to []byte, from reflect.Value) (_ []byte, err error) {
			to = appendArrayHeader(to, oid, from.Len())
			for i := 0; i < from.Len() && err == nil; i++ {
				to, err = element.write(to, from.Index(i))
			}
			return to, err
		},
		isNull: reflect.Value.IsNil,
	}
}

const arrayHeaderBytes = 20

func appendArrayHeader(to []byte, oid uint32, length int) []byte {
	for _, word := range [...]uint32{1, 0, oid, uint32(length), 1} {
		to = binary.BigEndian.AppendUint32(to, word)
	}
	return to
}

func decodeArray(element *codec, from []byte, to reflect.Value) error {
	word := func(i int) int { return int(int32(binary.BigEndian.Uint32(from[4*i:]))) }
	switch {
	case len(from) == 12 && word(0) == 0:
		to.Set(reflect.MakeSlice(to.Type(), 0, 0))
		return nil
	case len(from) < arrayHeaderBytes || word(3) < 0 || word(3) > len(from)/4:
		return errMalformed
	case word(0) != 1 || word(4) != 1:
		return fmt.Errorf("an array has %d dimensions and begins at index %d, which a slice can't hold: cast it to text in a query", word(0), word(4))
	}
	to.Set(reflect.MakeSlice(to.Type(), word(3), word(3)))
	from = from[arrayHeaderBytes:]
	var inexact error
	for i := range to.Len() {
		if len(from) < 4 || word(0) > len(from)-4 {
			return errMalformed
		}
		var value []byte
		if n := word(0); n >= 0 {
			value = from[4:][:n]
		}
		if err := element.read(value, to.Index(i)); errors.Is(err, errReadAsNull) {
			inexact = err
		} else if err != nil {
			return err
		}
		from = from[4+len(value):]
	}
	return inexact
}
