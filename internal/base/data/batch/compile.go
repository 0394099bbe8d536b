package batch

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/zone"
)

// UnsupportedError means that records of a type can't become columns.
type UnsupportedError struct {
	Type  reflect.Type // of the record
	Field string       // the path to the field within the record; empty for the record itself
	Why   string
	// Unexported is set if the field must be exported or tagged to be skipped.
	Unexported bool
}

func (e *UnsupportedError) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("type %v %s", e.Type, e.Why)
	}
	return fmt.Sprintf("type %v: field %s %s", e.Type, e.Field, e.Why)
}

const registerAdvice = "say how it is stored with engine.RegisterCodec"

var (
	timeType     = reflect.TypeFor[time.Time]()
	durationType = reflect.TypeFor[time.Duration]()
)

// shuffled is the form in which records move between tasks.
type shuffled struct{}

func (f shuffled) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	return convert.Of(t, convert.Shuffle), f
}
func (shuffled) Nullable(reflect.Type) bool                    { return false }
func (shuffled) MapKey(reflect.Type) *convert.Conversion       { return nil }
func (shuffled) Members(reflect.Type) ([]convert.Member, bool) { return nil, false }

// compiler walks one record type. It holds what an error needs, and the types that enclose the current one.
type compiler struct {
	record      reflect.Type
	path        []string
	inside      map[reflect.Type]bool
	conversions int // so far
	zeroesNulls bool
	variant
	times, maps int // so far
}

// variant says how a codec differs from the one whose batches may leave the engine. All variants have the same schema.
type variant struct {
	zones    bool // times keep their zones; otherwise they are written in UTC
	unsorted bool // the entries of maps may have any order
}

func (c *compiler) unsupported(format string, args ...any) error {
	return &UnsupportedError{Type: c.record, Field: strings.Join(c.path, "."), Why: fmt.Sprintf(format, args...)}
}

// refuse returns the error for a type that has no column.
func (c *compiler) refuse(t reflect.Type, why string) error {
	if len(c.path) == 0 {
		return c.unsupported("%s", why)
	}
	return c.unsupported("has type %v, which %s", t, why)
}

// compileRecord returns the codec of records of type t.
func compileRecord(t reflect.Type, form convert.Form, v variant) (codec *RowCodec, err error) {
	c := &compiler{record: t, inside: map[reflect.Type]bool{}, variant: v}
	codec = &RowCodec{typ: t, size: t.Size()}
	columns, inner := t, form
	if whole, as := form.Conversion(t); whole != nil && hasColumns(whole.As, as) {
		codec.whole, columns, inner = &conversion{Conversion: whole, typ: t}, whole.As, as
		c.conversions++
	}
	if codec.scalar = !hasColumns(columns, inner); codec.scalar {
		var value column
		value, err = c.column(t, form)
		codec.fields = []field{{name: "value", column: value}}
	} else {
		_, c.inside[columns] = form.(shuffled) // in other forms, a record may be its own member
		codec.fields, err = c.fields(columns, inner)
	}
	if err != nil {
		return nil, err
	}
	codec.converts, codec.zeroesNulls, codec.schema = c.conversions > 0, c.zeroesNulls, arrow.NewSchema(describe(codec.fields), nil)
	codec.hasTimes, codec.hasMaps = c.times > 0, c.maps > 0
	return codec, nil
}

// hasColumns separates structs whose fields are columns from the types that are one value.
func hasColumns(t reflect.Type, form convert.Form) bool {
	converted, _ := form.Conversion(t)
	return converted == nil && t.Kind() == reflect.Struct && !convert.IsTime(t) && !convert.IsOptional(t) &&
		!decimal.Is(t) && !form.Nullable(t) && !convert.IsMessage(t)
}

// column compiles one value.
func (c *compiler) column(t reflect.Type, form convert.Form) (column, error) {
	if converted, as := form.Conversion(t); converted != nil {
		if converted.Refusal != "" {
			return nil, c.refuse(t, converted.Refusal)
		}
		return c.within(t, func() (column, error) {
			value, err := c.column(converted.As, as)
			return c.converted(t, converted, value), err
		})
	}
	switch {
	case convert.IsTime(t):
		c.times++
		return timeColumn{zones: c.zones}, nil
	case t == reflect.TypeFor[zone.Number]():
		return fixedColumn[zone.Number]{zone.NumberType}, nil
	case t == durationType:
		return fixedColumn[int64]{arrow.FixedWidthTypes.Duration_ns}, nil
	case t == dateType:
		return fixedColumn[int32]{arrow.FixedWidthTypes.Date32}, nil
	case t == reflect.TypeFor[convert.JSON]():
		return stringColumn{raw: true}, nil
	case convert.IsOptional(t), form.Nullable(t):
		c.zeroesNulls = c.zeroesNulls || !convert.IsOptional(t)
		return c.optional(t, form)
	case decimal.Is(t):
		return c.decimal(t)
	case convert.IsMessage(t) && !reflect.PointerTo(t).Implements(reflect.TypeFor[interface{ ProtoMessage() }]()):
		return nil, c.refuse(t, "is defined from a Protocol Buffers message, so it lacks its methods; use the generated type, or "+registerAdvice)
	case convert.IsMessage(t):
		return nil, c.refuse(t, `is a Protocol Buffers message; add import _ "fletch/engine/protobuf" to the job`)
	}
	if s, ok := scalarColumns[t.Kind()]; ok {
		return s, nil
	}
	return c.within(t, func() (column, error) { return c.composite(t, form) })
}

// within calls compile for the parts of a type, unless the type is a part of itself.
func (c *compiler) within(t reflect.Type, compile func() (column, error)) (column, error) {
	if c.inside[t] {
		return nil, c.unsupported("contains itself, but columns have a fixed depth; store %v in one column, for example as a json.RawMessage, with engine.RegisterCodec", t)
	}
	if t.Name() != "" { // a cycle has at least one, and the advice is about it
		c.inside[t] = true
		defer delete(c.inside, t)
	}
	return compile()
}

func (c *compiler) converted(t reflect.Type, converted *convert.Conversion, value column) column {
	c.conversions++
	return convertedColumn{conversion{converted, t, strings.Join(c.path, ".")}, value}
}

// composite compiles a type that has others in it.
func (c *compiler) composite(t reflect.Type, form convert.Form) (column, error) {
	switch t.Kind() {
	case reflect.Struct:
		fields, err := c.fields(t, form)
		return structColumn{fields}, err
	case reflect.Pointer:
		value, err := c.column(t.Elem(), form)
		if err != nil {
			return nil, err
		}
		return pointerColumn(t.Elem(), boxed(value, true)), nil
	case reflect.Map:
		return c.entries(t, form)
	case reflect.Slice:
		element, err := c.element(t.Elem(), form)
		if _, ok := element.(fixedColumn[uint8]); ok {
			return binaryColumn{}, nil
		}
		return listColumn{slice: t, element: field{name: "item", column: element}}, err
	case reflect.Array:
		if n := t.Len(); n == 0 || n > math.MaxInt32 { // what a FixedSizeList can hold
			return nil, c.unsupported("is or holds an array of %d elements; it must have at least one and at most %d", n, math.MaxInt32)
		}
		element, err := c.element(t.Elem(), form)
		return arrayColumn{n: t.Len(), size: t.Elem().Size(), element: element}, err
	case reflect.Interface:
		return nil, c.refuse(t, "is an interface with methods, so nothing tells which type to decode; use a struct, leave it out with the tag `fletch:\"-\"`, or "+registerAdvice)
	case reflect.Complex64, reflect.Complex128:
		return nil, c.refuse(t, "is not supported; use a struct with the real and the imaginary part")
	}
	if len(c.path) == 0 {
		return nil, c.refuse(t, "is not supported, because its values mean nothing in another process")
	}
	return nil, c.refuse(t, "is not supported, because its values mean nothing in another process; leave it out with the tag `fletch:\"-\"`")
}

func (c *compiler) decimal(t reflect.Type) (column, error) {
	places, err := decimal.PlacesOf(t)
	if err != nil {
		return nil, c.unsupported("is a decimal, and its type %v", err)
	}
	return fixedColumn[decimal128.Num]{&arrow.Decimal128Type{Precision: decimal.MaxDigits, Scale: int32(places)}}, nil
}

// element compiles what an array, a slice or a map holds.
func (c *compiler) element(t reflect.Type, form convert.Form) (column, error) {
	c.path = append(c.path, "[]")
	defer func(depth int) { c.path = c.path[:depth] }(len(c.path) - 1)
	return c.column(t, form)
}

// optional compiles Optional[T], or a struct of its layout, to a nullable column of T.
func (c *compiler) optional(t reflect.Type, form convert.Form) (column, error) {
	for t.NumField() == 1 {
		t = t.Field(0).Type
	}
	value, before := t.Field(0).Type, c.conversions
	inner, err := c.column(value, form)
	if err != nil {
		return nil, err
	}
	// A struct that looks like a box is written as one where it always was.
	optional := optionalColumn{value: boxed(inner, c.conversions > before), valueType: value, validOffset: t.Field(1).Offset}
	if c.conversions > before {
		return optional.sparse(), nil
	}
	return optional, nil
}

var scalarColumns = map[reflect.Kind]column{
	reflect.Bool:    boolColumn{},
	reflect.Int:     fixedColumn[int64]{arrow.PrimitiveTypes.Int64},
	reflect.Int64:   fixedColumn[int64]{arrow.PrimitiveTypes.Int64},
	reflect.Int8:    fixedColumn[int8]{arrow.PrimitiveTypes.Int8},
	reflect.Int16:   fixedColumn[int16]{arrow.PrimitiveTypes.Int16},
	reflect.Int32:   fixedColumn[int32]{arrow.PrimitiveTypes.Int32},
	reflect.Uint:    fixedColumn[uint64]{arrow.PrimitiveTypes.Uint64},
	reflect.Uint64:  fixedColumn[uint64]{arrow.PrimitiveTypes.Uint64},
	reflect.Uint8:   fixedColumn[uint8]{arrow.PrimitiveTypes.Uint8},
	reflect.Uint16:  fixedColumn[uint16]{arrow.PrimitiveTypes.Uint16},
	reflect.Uint32:  fixedColumn[uint32]{arrow.PrimitiveTypes.Uint32},
	reflect.Float32: fixedColumn[float32]{arrow.PrimitiveTypes.Float32},
	reflect.Float64: fixedColumn[float64]{arrow.PrimitiveTypes.Float64},
	reflect.String:  stringColumn{},
}
