package arrowconv

import (
	"fmt"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/writecheck"
)

// ExportSchema returns the schema in which other programs read records: a time is one column, and so is an Optional. A Go map is a map.
// The metadata of fields is for Fletch alone, and is left out.
func ExportSchema(schema *arrow.Schema) *arrow.Schema {
	return arrow.NewSchema(outwards(schema.Fields()), nil)
}

func outwards(fields []arrow.Field) []arrow.Field {
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		out[i] = exportField(f)
	}
	return out
}

func exportField(f arrow.Field) arrow.Field {
	f = jsontext.Unboxed(f)
	f.Metadata = arrow.Metadata{}
	switch t := f.Type.(type) {
	case *arrow.ListType:
		f.Type = listOf(exportField(t.ElemField()))
	case *arrow.FixedSizeListType:
		f.Type = arrow.FixedSizeListOfField(t.Len(), exportField(t.ElemField()))
	case *arrow.StructType:
		if jsontext.IsTime(t) {
			f.Type = arrow.FixedWidthTypes.Timestamp_ns
		} else {
			f.Type = arrow.StructOf(outwards(t.Fields())...)
		}
	}
	return f
}

// listOf returns the type of a list. That of a Go map's entries becomes a map, unless its keys can be null, which Arrow forbids.
// It does not claim sorted keys: they are in the order of their Go type, and a netip.Addr, for one, has another order than its text.
func listOf(element arrow.Field) arrow.DataType {
	if list := arrow.ListOfField(element); element.Name != "entries" || !writecheck.IsMap(list) {
		return list
	}
	entry := element.Type.(*arrow.StructType)
	t := arrow.MapOf(entry.Field(0).Type, entry.Field(1).Type)
	t.SetItemNullable(entry.Field(1).Nullable)
	return t
}

// Export returns a record converted to the schema that ExportSchema returned for it. The schema may have bytes for strings.
func Export(rec arrow.Record, schema *arrow.Schema) (arrow.Record, error) {
	columns := make([]arrow.Array, rec.NumCols())
	for i, f := range rec.Schema().Fields() {
		data, err := write(rec.Column(i), f, f.Name, never)
		if err != nil {
			return nil, err
		}
		columns[i] = array.MakeFromData(retyped(data, schema.Field(i).Type))
	}
	return array.NewRecord(schema, columns, rec.NumRows()), nil
}

// retyped returns data as a type with the same layout.
func retyped(data arrow.ArrayData, t arrow.DataType) arrow.ArrayData {
	if arrow.TypeEqual(data.DataType(), t) {
		return data
	}
	var children []arrow.ArrayData
	for i, child := range data.Children() {
		children = append(children, retyped(child, t.(arrow.NestedType).Fields()[i].Type))
	}
	return array.NewData(t, data.Len(), data.Buffers(), children, data.NullN(), data.Offset())
}

func never(int) bool { return false }

// write converts a column. The function below reports whether a row is within a null, where its value has no meaning.
func write(a arrow.Array, f arrow.Field, name string, below func(int) bool) (arrow.ArrayData, error) {
	absent := func(i int) bool { return a.IsNull(i) || below(i) }
	if inner, ok := jsontext.Boxed(f); ok {
		data, err := write(a.(*array.Struct).Field(0), inner, name, absent)
		if err != nil || a.NullN() == 0 {
			return data, err
		}
		value, skip := array.MakeFromData(data), data.Offset() // both kinds of null are one; the bitmap has the offset of the other buffers
		valid, nulls := bitmap(skip+a.Len(), func(i int) bool { return i >= skip && (a.IsNull(i-skip) || value.IsNull(i-skip)) })
		return array.NewData(data.DataType(), data.Len(), append([]*memory.Buffer{valid}, data.Buffers()[1:]...), data.Children(), nulls, skip), nil
	}
	t := exportField(f).Type
	switch a := a.(type) {
	case array.ListLike:
		inAbsent := never
		if fixed, ok := f.Type.(*arrow.FixedSizeListType); ok {
			inAbsent = func(i int) bool {
				row := i/int(fixed.Len()) - a.Data().Offset()
				return row < 0 || row >= a.Len() || absent(row)
			}
		}
		child, err := write(a.ListValues(), f.Type.(arrow.ListLikeType).ElemField(), name+"[]", inAbsent)
		if err != nil {
			return nil, err
		}
		return array.NewData(t, a.Len(), a.Data().Buffers(), []arrow.ArrayData{child}, a.NullN(), a.Data().Offset()), nil
	case *array.Struct:
		valid, nulls := bitmap(a.Len(), a.IsNull)
		if jsontext.IsTime(f.Type.(*arrow.StructType)) {
			times, err := timestamps(a, name, f.Nullable, absent)
			return array.NewData(t, a.Len(), []*memory.Buffer{valid, times}, nil, nulls, 0), err
		}
		var children []arrow.ArrayData
		for i, f := range f.Type.(*arrow.StructType).Fields() {
			child, err := write(a.Field(i), f, name+"."+f.Name, absent) // Field returns only the struct's rows
			if err != nil {
				return nil, err
			}
			children = append(children, child)
		}
		return array.NewData(t, a.Len(), []*memory.Buffer{valid}, children, nulls, 0), nil
	}
	return a.Data(), nil
}

// bitmap returns the bitmap of n values, or nil if none of them is null.
func bitmap(n int, isNull func(int) bool) (valid *memory.Buffer, nulls int) {
	bits := make([]byte, bitutil.BytesForBits(int64(n)))
	for i := range n {
		if isNull(i) {
			nulls++
		} else {
			bitutil.SetBit(bits, i)
		}
	}
	if nulls == 0 {
		return nil, 0
	}
	return memory.NewBufferBytes(bits), nulls
}

// timestamps returns times as nanoseconds.
func timestamps(a *array.Struct, name string, optional bool, absent func(int) bool) (*memory.Buffer, error) {
	seconds, nanos := arrow.GetValues[int64](a.Field(0).Data(), 1), arrow.GetValues[int32](a.Field(1).Data(), 1)
	values := make([]int64, a.Len())
	for i := range values {
		if absent(i) {
			continue
		}
		t := time.Unix(seconds[i], int64(nanos[i])).UTC()
		if values[i] = t.UnixNano(); !time.Unix(0, values[i]).Equal(t) {
			advice := "make its field an Optional or a pointer, or for a sql.NullTime, write with sink.Natural()"
			if optional {
				advice = "leave the Optional without one"
			}
			return nil, &Error{name, fmt.Sprintf("%v is not between the years 1678 and 2262, which timestamps in nanoseconds can hold: if it means no value, %s", t, advice)}
		}
	}
	return memory.NewBufferBytes(arrow.Int64Traits.CastToBytes(values)), nil
}
