package inspect

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/convert"
	"fletch/internal/driver/probe"
)

// fieldOf returns what package batch makes of a column's Go type, which exists only as text.
func fieldOf(c *probe.Column, name string) arrow.Field {
	f := arrow.Field{Name: name, Type: leaves[c.Type], Nullable: c.Optional}
	switch c.Type {
	case probe.Struct:
		var fields []arrow.Field
		for _, inner := range c.Readable() {
			fields = append(fields, fieldOf(inner, inner.Name))
		}
		if len(fields) == 1 {
			fields[0].Metadata = arrow.NewMetadata(append(fields[0].Metadata.Keys(), convert.Field), append(fields[0].Metadata.Values(), ""))
		}
		f.Type = arrow.StructOf(fields...)
	case probe.List:
		f.Type, f.Nullable = arrow.ListOfField(fieldOf(c.Inner[0], "item")), true
	case probe.Map:
		entries := arrow.StructOf(fieldOf(c.Inner[0], "key"), fieldOf(c.Inner[1], "value"))
		f.Type, f.Nullable = arrow.ListOfField(arrow.Field{Name: convert.Entries, Type: entries}), true
	case probe.Any:
		f.Type, f.Nullable, f.Metadata = arrow.BinaryTypes.String, true, arrow.NewMetadata([]string{convert.Raw}, []string{""})
	case probe.Decimal:
		f.Type = &arrow.Decimal128Type{Precision: probe.MaxDigits, Scale: int32(c.Places)}
	}
	return f
}

// leaves are the Arrow types of the Go types that have no parts or parameters.
var leaves = map[probe.Type]arrow.DataType{
	"int8": arrow.PrimitiveTypes.Int8, "int16": arrow.PrimitiveTypes.Int16, "int32": arrow.PrimitiveTypes.Int32, "int64": arrow.PrimitiveTypes.Int64,
	"uint8": arrow.PrimitiveTypes.Uint8, "uint16": arrow.PrimitiveTypes.Uint16, "uint32": arrow.PrimitiveTypes.Uint32, "uint64": arrow.PrimitiveTypes.Uint64,
	"float32": arrow.PrimitiveTypes.Float32, "float64": arrow.PrimitiveTypes.Float64, probe.Bool: arrow.FixedWidthTypes.Boolean,
	probe.Null: arrow.BinaryTypes.String, probe.String: arrow.BinaryTypes.String, probe.Bytes: arrow.BinaryTypes.Binary,
	probe.Date: arrow.FixedWidthTypes.Date32, probe.Duration: arrow.FixedWidthTypes.Duration_ns,
	probe.Time: arrow.StructOf(arrow.Field{Name: "sec", Type: arrow.FixedWidthTypes.Timestamp_s}, arrow.Field{Name: "nano", Type: arrow.PrimitiveTypes.Int32}),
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

func namesOf(columns []*probe.Column) []string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	return names
}

func every[E any](all []E, is func(E) bool) bool {
	return !slices.ContainsFunc(all, func(e E) bool { return !is(e) })
}
