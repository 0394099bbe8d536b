package arrowconv

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
)

// typeHint says which Go type takes every value of a column.
func typeHint(t arrow.DataType) string {
	switch t := t.(type) {
	case *arrow.DictionaryType:
		return typeHint(t.ValueType)
	case *arrow.BooleanType:
		return "make its field a bool"
	case *arrow.Float16Type, *arrow.Float32Type:
		return "make its field a float32 or a float64"
	case *arrow.Float64Type:
		return "make its field a float64"
	case arrow.DecimalType:
		return fmt.Sprintf("make its field an engine.Decimal with %d places or more, or a string", t.GetScale())
	case *arrow.StringType, *arrow.LargeStringType, *arrow.StringViewType:
		return "make its field a string"
	case arrow.BinaryDataType, *arrow.FixedSizeBinaryType:
		return "make its field a []byte"
	case *arrow.Date32Type, *arrow.Date64Type:
		return "make its field an engine.Date or a time.Time"
	case *arrow.TimestampType:
		return "make its field a time.Time"
	case *arrow.DurationType, *arrow.Time32Type, *arrow.Time64Type:
		return "make its field a time.Duration"
	case *arrow.MapType:
		return "make its field a map, or a slice of engine.KV"
	case *arrow.ListType, *arrow.LargeListType, *arrow.FixedSizeListType:
		return "make its field a slice"
	case *arrow.StructType:
		return "make its field a struct"
	}
	switch {
	case arrow.IsUnsignedInteger(t.ID()):
		return "make its field a " + t.Name()
	case arrow.IsInteger(t.ID()):
		return "make its field an " + t.Name()
	}
	return "Fletch can't read this type, so write the file with another one"
}
