package look

import (
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/internal/convert"
)

// Column is a column, a part of one, or the whole record, with the Go type that reads it.
type Column struct {
	Name     string
	Type     Type
	Optional bool      // it may be null or missing
	Places   int       // of a decimal
	Inner    []*Column // the fields of a struct, the element of a list, or the key and the value of a map
	Stored   string    // its type in a Parquet or Arrow file
	// Unreadable says why no field can read the column. It is empty if one can.
	Unreadable string

	padded    bool // the name is written with a space before it, which CSV ignores, because a tag can't have it as it is
	conflicts bool // files have types that no field reads, and a note says so
}

// Type is the name of a Go type, or a kind of types.
type Type string

const (
	nullType    Type = "null" // nothing but nulls was seen
	boolType    Type = "bool"
	intType     Type = "int64"
	floatType   Type = "float64"
	stringType  Type = "string"
	bytesType   Type = "[]byte"
	dateType    Type = "engine.Date"
	timeType    Type = "time.Time"
	spanType    Type = "time.Duration"
	anyType     Type = "any"
	decimalType Type = "decimal"
	structType  Type = "struct"
	listType    Type = "list"
	mapType     Type = "map"
)

// tag returns the name by which readers find the column.
func (c *Column) tag() string {
	if c.padded {
		return " " + c.Name
	}
	return c.Name
}

// readable returns the inner columns that can be read.
func (c *Column) readable() []*Column {
	return slices.DeleteFunc(slices.Clone(c.Inner), func(c *Column) bool { return c.Unreadable != "" })
}

// isScalar reports whether the column, as a record, is one value without a name.
func (c *Column) isScalar() bool { return c.Type != structType || c.Optional }

// schema returns the schema of the column as a record.
func (c *Column) schema(format string) *arrow.Schema {
	f := c.field(format)
	if f.Name = "value"; c.isScalar() {
		return arrow.NewSchema([]arrow.Field{f}, nil)
	}
	return arrow.NewSchema(f.Type.(*arrow.StructType).Fields(), nil)
}

// field returns what package batch makes of the column's Go type, which exists only as text.
func (c *Column) field(format string) arrow.Field {
	f := arrow.Field{Name: c.tag(), Nullable: c.Optional}
	var inner []arrow.Field
	for _, c := range c.readable() {
		inner = append(inner, c.field(format))
	}
	switch {
	case c.isRaw(format):
		f.Type, f.Nullable, f.Metadata = arrow.BinaryTypes.String, true, arrow.NewMetadata([]string{convert.Raw}, []string{""})
	case c.Type == structType:
		f.Type = arrow.StructOf(inner...)
	case c.Type == listType:
		f.Type, f.Nullable = arrow.ListOfField(inner[0]), true
	case c.Type == mapType:
		f.Type, f.Nullable = arrow.ListOfNonNullable(arrow.StructOf(inner...)), true
	case c.Type == decimalType:
		f.Type = &arrow.Decimal128Type{Precision: maxDigits, Scale: int32(c.Places)}
	case c.Type == timeType:
		f.Type = typeOf[time.Time]()
	default:
		f.Type = leaves[c.Type]
	}
	return f
}

// isRaw reports whether the column is read as the text of its JSON.
func (c *Column) isRaw(format string) bool {
	return format == JSON && (c.Type == anyType || c.Type == mapType)
}

func typeOf[T any]() arrow.DataType {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		panic(err) // the caller names a type that package batch lists
	}
	return codec.Schema().Field(0).Type
}

// maxDigits is the number of digits of engine.Decimal.
const maxDigits = 38

// leaves are the Arrow types of the Go types that have no parts or parameters.
var leaves = map[Type]arrow.DataType{
	nullType: arrow.BinaryTypes.String, stringType: arrow.BinaryTypes.String, bytesType: arrow.BinaryTypes.Binary, boolType: arrow.FixedWidthTypes.Boolean,
	"int8": arrow.PrimitiveTypes.Int8, "int16": arrow.PrimitiveTypes.Int16, "int32": arrow.PrimitiveTypes.Int32, intType: arrow.PrimitiveTypes.Int64,
	"uint8": arrow.PrimitiveTypes.Uint8, "uint16": arrow.PrimitiveTypes.Uint16, "uint32": arrow.PrimitiveTypes.Uint32, "uint64": arrow.PrimitiveTypes.Uint64,
	"float32": arrow.PrimitiveTypes.Float32, floatType: arrow.PrimitiveTypes.Float64,
	dateType: arrow.FixedWidthTypes.Date32, spanType: arrow.FixedWidthTypes.Duration_ns,
}

// align returns for each of the names the index of the known one that readers take it for, or -1: the same name, or else one that differs
// only in case. No index occurs twice.
func align(known, names []string) []int {
	places, taken := slices.Repeat([]int{-1}, len(names)), make([]bool, len(known))
	for _, form := range []func(string) string{strings.Clone, strings.ToLower} {
		free := map[string][]int{}
		for i, name := range known {
			if !taken[i] {
				free[form(name)] = append(free[form(name)], i)
			}
		}
		for i, name := range names {
			if name = form(name); places[i] < 0 && len(free[name]) > 0 {
				places[i], free[name] = free[name][0], free[name][1:]
				taken[places[i]] = true
			}
		}
	}
	return places
}

func namesOf(columns []*Column) []string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	return names
}
