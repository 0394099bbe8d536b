package arrowconv

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/cast"
)

// StoredType describes the values of a column, or of its dictionary, as load returns them.
func StoredType(t arrow.DataType) cast.Type {
	var s cast.Type
	if fixed, ok := t.(arrow.FixedWidthDataType); ok {
		s.Width, s.Bits = fixed.Bytes(), fixed.BitWidth()
	}
	switch t := t.(type) {
	case *arrow.DictionaryType:
		if _, nested := t.ValueType.(*arrow.DictionaryType); !nested {
			return StoredType(t.ValueType)
		}
	case *arrow.BooleanType:
		s.Kind = cast.Bool
	case *arrow.Int8Type, *arrow.Int16Type, *arrow.Int32Type, *arrow.Int64Type:
		s.Kind = cast.Int
	case *arrow.Uint8Type, *arrow.Uint16Type, *arrow.Uint32Type, *arrow.Uint64Type:
		s.Kind = cast.Uint
	case *arrow.Float16Type, *arrow.Float32Type, *arrow.Float64Type:
		s.Kind = cast.Float
	case arrow.DecimalType:
		if s.Scale = t.GetScale(); s.Scale >= -cast.MaxScale && s.Scale <= cast.MaxScale {
			s.Kind = cast.Decimal
		}
	case *arrow.StringType, *arrow.LargeStringType, *arrow.StringViewType:
		s.Kind = cast.Text
	case arrow.BinaryDataType:
		s.Kind = cast.Binary
	case *arrow.FixedSizeBinaryType:
		s.Kind = cast.Opaque
	case *arrow.Date32Type:
		s.Kind = cast.Date
	case *arrow.Date64Type:
		s.Kind, s.Nanos = cast.Timestamp, 1e6
	case *arrow.TimestampType:
		s.Kind, s.Nanos = cast.Timestamp, int64(t.Unit.Multiplier())
	case *arrow.DurationType, *arrow.Time32Type, *arrow.Time64Type:
		s.Kind, s.Nanos = cast.Duration, int64(t.(arrow.TemporalWithUnit).TimeUnit().Multiplier())
	case *arrow.StructType:
		if isOwnTime(t) {
			s.Kind, s.Width = cast.Time, cast.InstantBytes
		}
	}
	return s
}

// isOwnTime recognises Fletch's own form of a time, as in saved results.
func isOwnTime(t *arrow.StructType) bool {
	return t.NumFields() == 2 && t.Field(0).Name == "sec" && t.Field(0).Type.ID() == arrow.TIMESTAMP &&
		t.Field(1).Name == "nano" && t.Field(1).Type.ID() == arrow.INT32
}

// typeHint says which Go type takes every value of a column.
func typeHint(t arrow.DataType) string {
	switch t := t.(type) {
	case *arrow.DictionaryType:
		return typeHint(t.ValueType)
	case *arrow.Date64Type:
		return typeHint(arrow.FixedWidthTypes.Date32)
	case *arrow.MapType:
		return "make the field a map, or a slice of engine.KV"
	case *arrow.ListType, *arrow.LargeListType, *arrow.FixedSizeListType:
		return "make the field a slice"
	case *arrow.StructType:
		if !isOwnTime(t) {
			return "make the field a struct"
		}
	}
	return StoredType(t).Advice()
}

// Unsupported stands for a valid type that the Arrow library lacks. To the library, it is a struct without fields, so
// its arrays say only which values are null. Every other value is bad, with an error that names the type.
type Unsupported struct {
	*arrow.StructType
	name string
}

// NewUnsupported returns the type with a name such as "Int128".
func NewUnsupported(name string) *Unsupported { return &Unsupported{arrow.StructOf(), name} }

// Name implements arrow.DataType.
func (t *Unsupported) Name() string { return t.name }

func (t *Unsupported) String() string { return t.name }
