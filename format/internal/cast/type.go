// Package cast converts the values that Parquet and Arrow files store to the types of the records' fields. It is the only implementation
// of "Columns of other types" in docs/reference/types.md. A conversion loses nothing: it reports each value that its field can't hold.
//
// A reader describes a column as a Type, and Find returns its Conversion. The package sees only flat values. Nulls, dictionaries, lists and
// structs are left to the readers, because the two formats store them in different ways. Package exact converts single numbers.
package cast

import (
	"fmt"
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
)

// Kind is what the values of a column mean.
type Kind uint8

// The kinds. Numbers have the byte order of the machine, unless the kind says otherwise.
const (
	None             Kind = iota // no field reads the values
	Bool                         // a byte
	Int                          // of 1, 2, 4 or 8 bytes
	Uint                         // likewise
	Float                        // of 2, 4 or 8 bytes
	Decimal                      // the digits as an integer of 4, 8, 16 or 32 bytes
	BigEndianDecimal             // the digits as an integer of any length, with the highest byte first
	Text                         // a string
	Binary                       // bytes of any length, which may be text
	Opaque                       // bytes that are not text, such as all of a fixed length
	UUID                         // 16 bytes
	Date                         // days since 1970, in 4 bytes
	Timestamp                    // units since 1970 in UTC, in 8 bytes
	Time                         // an Instant
	Duration                     // units, in 4 or 8 bytes; also a time of day
)

// MaxScale is more places than a decimal has. Readers refuse a larger Scale, which limits the powers of ten that a damaged file asks for.
const MaxScale = 1000

// Type says how a file stores the values of a column.
type Type struct {
	Kind  Kind
	Width int   // of a value, as in flat.Values
	Bits  int   // of an Int, a Uint or a Float: so many hold all values. Parquet stores integers of 8 bits in 4 bytes.
	Scale int32 // of a decimal: its places, which may be negative
	Nanos int64 // of a Timestamp or a Duration: the length of its unit, at most a second
	// Trusted says that a field with the same places takes every value of a decimal of up to 16 bytes, even one with 39 digits.
	Trusted bool
}

// TypeOf describes the values of an Arrow column, or of its dictionary.
func TypeOf(t arrow.DataType) Type {
	var s Type
	if fixed, ok := t.(arrow.FixedWidthDataType); ok {
		s.Width, s.Bits = fixed.Bytes(), fixed.BitWidth()
	}
	switch t := t.(type) {
	case *arrow.DictionaryType:
		if _, nested := t.ValueType.(*arrow.DictionaryType); !nested {
			return TypeOf(t.ValueType)
		}
	case *arrow.BooleanType:
		s.Kind = Bool
	case *arrow.Int8Type, *arrow.Int16Type, *arrow.Int32Type, *arrow.Int64Type:
		s.Kind = Int
	case *arrow.Uint8Type, *arrow.Uint16Type, *arrow.Uint32Type, *arrow.Uint64Type:
		s.Kind = Uint
	case *arrow.Float16Type, *arrow.Float32Type, *arrow.Float64Type:
		s.Kind = Float
	case arrow.DecimalType:
		if s.Scale = t.GetScale(); s.Scale >= -MaxScale && s.Scale <= MaxScale {
			s.Kind = Decimal
		}
	case *arrow.StringType, *arrow.LargeStringType, *arrow.StringViewType:
		s.Kind = Text
	case arrow.BinaryDataType:
		s.Kind = Binary
	case *arrow.FixedSizeBinaryType:
		s.Kind = Opaque
	case *arrow.Date32Type:
		s.Kind = Date
	case *arrow.Date64Type:
		s.Kind, s.Nanos = Timestamp, 1e6
	case *arrow.TimestampType:
		s.Kind, s.Nanos = Timestamp, int64(t.Unit.Multiplier())
	case *arrow.DurationType, *arrow.Time32Type, *arrow.Time64Type:
		s.Kind, s.Nanos = Duration, int64(t.(arrow.TemporalWithUnit).TimeUnit().Multiplier())
	case *arrow.StructType:
		if isOwnTime(t) {
			s.Kind, s.Width = Time, InstantBytes
		}
	}
	return s
}

// isOwnTime recognises Fletch's own form of a time, as in saved results.
func isOwnTime(t *arrow.StructType) bool {
	return t.NumFields() == 2 && t.Field(0).Name == "sec" && t.Field(0).Type.ID() == arrow.TIMESTAMP &&
		t.Field(1).Name == "nano" && t.Field(1).Type.ID() == arrow.INT32
}

// IsNumber reports whether the values are integers or floats.
func (t Type) IsNumber() bool { return t.Kind == Int || t.Kind == Uint || t.Kind == Float }

// Natural returns the name of the Go type that takes every value of the column. It is empty if there is none, and for a decimal, whose
// type depends on its digits.
func (t Type) Natural() string {
	switch t.Kind {
	case Int, Uint:
		return fmt.Sprint(goNames[t.Kind], 1<<bits.Len(uint(t.Bits-1)))
	case Float:
		return fmt.Sprint(goNames[t.Kind], max(t.Bits, 32))
	}
	return goNames[t.Kind]
}

// goNames has the Go type of each kind. That of a number lacks its size.
var goNames = map[Kind]string{
	Bool: "bool", Int: "int", Uint: "uint", Float: "float",
	Text: "string", UUID: "string", Binary: "[]byte", Opaque: "[]byte",
	Date: "engine.Date", Timestamp: "time.Time", Time: "time.Time", Duration: "time.Duration",
}

// Advice says which Go types take every value of the column.
func (t Type) Advice() string {
	field := "a " + t.Natural()
	switch t.Kind {
	case None:
		return "Fletch can't read this type, so write the file with another one"
	case Int:
		field = "an " + t.Natural()
	case Float:
		if t.Bits < 64 {
			field += " or a float64"
		}
	case Decimal, BigEndianDecimal:
		field = fmt.Sprintf("an engine.Decimal with %d places or more, or a string", max(t.Scale, 0))
	case UUID:
		field += " or a [16]byte"
	case Date:
		field = "an engine.Date or a time.Time"
	}
	return "make the field " + field
}

// unfit says why a number of the column is bad.
func (t Type) unfit(value string, to arrow.DataType) string {
	return fmt.Sprintf("has the value %.100s, which does not fit into %s without loss: %s", value, GoType(to), t.Advice())
}

// GoType returns the type of a field as its author wrote it, or close to that.
func GoType(t arrow.DataType) string {
	switch t := t.(type) {
	case *arrow.StringType:
		return "string"
	case *arrow.BinaryType:
		return "[]byte"
	case *arrow.Date32Type:
		return "engine.Date"
	case *arrow.DurationType:
		return "time.Duration"
	case *arrow.StructType:
		if jsontext.IsTime(t) {
			return "time.Time"
		}
		return "a struct"
	case *arrow.ListType:
		return "[]" + GoType(t.Elem())
	case *arrow.FixedSizeListType:
		return fmt.Sprintf("[%d]%s", t.Len(), GoType(t.Elem()))
	case *arrow.Decimal128Type:
		return fmt.Sprintf("a decimal with %d digits, %d of them after the point,", t.Precision, t.Scale)
	}
	return t.Name()
}
