package arrowconv

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/cast"
)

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
		if cast.TypeOf(t).Kind != cast.Time {
			return "make the field a struct"
		}
	}
	return cast.TypeOf(t).Advice()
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
