package arrowio

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	flatbuffers "github.com/google/flatbuffers/go"

	"fletch/format/internal/arrowconv"
)

// setType sets the type of a column with the given kind, and says which buffers it has. See Arrow's format/Schema.fbs and Columnar.rst.
func (r *schemaReader) setType(c *column, kind byte, t flatbuffers.Table) {
	number := func(slot flatbuffers.VOffsetT, otherwise int32) int { return int(t.GetInt32Slot(slot, otherwise)) }
	unit := func(otherwise int16) int { return int(t.GetInt16Slot(4, otherwise)) }
	values := func(typ arrow.DataType, width int) { c.Type, c.widths = typ, []int{1, width} }
	switch kind {
	case 1:
		c.Type = arrow.Null
	case 2:
		values(integerOf(t))
	case 3:
		typ := []arrow.DataType{arrow.FixedWidthTypes.Float16, arrow.PrimitiveTypes.Float32, arrow.PrimitiveTypes.Float64}[unit(0)]
		values(typ, typ.(arrow.FixedWidthDataType).Bytes())
	case 4:
		c.Type, c.widths = arrow.BinaryTypes.Binary, []int{1, 4, 1}
	case 5:
		c.Type, c.widths = arrow.BinaryTypes.String, []int{1, 4, 1}
	case 6:
		values(arrow.FixedWidthTypes.Boolean, 1)
	case 7:
		precision, scale, width := int32(number(4, 0)), int32(number(6, 0)), number(8, 128)/8
		values(&arrow.Decimal128Type{Precision: precision, Scale: scale}, width) // smaller ones are widened
		if width > arrow.Decimal128SizeBytes {
			c.Type = &arrow.Decimal256Type{Precision: precision, Scale: scale}
		}
	case 8:
		if unit(1) == 0 {
			values(arrow.FixedWidthTypes.Date32, 4)
		} else {
			values(arrow.FixedWidthTypes.Date64, 8)
		}
	case 9:
		if number(6, 32) == 32 {
			values(&arrow.Time32Type{Unit: unitOf(unit(1))}, 4)
		} else {
			values(&arrow.Time64Type{Unit: unitOf(unit(1))}, 8)
		}
	case 10:
		values(&arrow.TimestampType{Unit: unitOf(unit(0)), TimeZone: string(r.bytes(t, 6, 1))}, 8)
	case 11:
		c.Type = []arrow.DataType{arrow.FixedWidthTypes.MonthInterval, arrow.FixedWidthTypes.DayTimeInterval, arrow.FixedWidthTypes.MonthDayNanoInterval}[unit(0)]
		c.widths = []int{1, 4}
	case 15:
		values(&arrow.FixedSizeBinaryType{ByteWidth: number(4, 0)}, 1)
	case 18:
		values(&arrow.DurationType{Unit: unitOf(unit(1))}, 8)
	case 19:
		c.Type, c.widths = arrow.BinaryTypes.LargeBinary, []int{1, 8, 1}
	case 20:
		c.Type, c.widths = arrow.BinaryTypes.LargeString, []int{1, 8, 1}
	case 23:
		c.Type, c.widths, c.views = arrow.BinaryTypes.BinaryView, []int{1, 1}, true
	case 24:
		c.Type, c.widths, c.views = arrow.BinaryTypes.StringView, []int{1, 1}, true
	default:
		r.setNested(c, kind, t)
	}
}

// setNested sets the type of a column with inner ones.
func (r *schemaReader) setNested(c *column, kind byte, t flatbuffers.Table) {
	fields := fieldsOf(c.inner)
	switch kind {
	case 12:
		c.Type, c.widths = arrow.ListOfField(fields[0]), []int{1, 4}
	case 13:
		c.Type, c.widths = arrow.StructOf(fields...), []int{1}
	case 14:
		r.setUnion(c, fields, t)
	case 16:
		c.Type, c.widths = arrowconv.NewUnsupported("fixed_size_list[0]"), []int{1}
		if n := t.GetInt32Slot(4, 0); n != 0 {
			c.Type = arrow.FixedSizeListOfField(n, fields[0])
		}
	case 17:
		entry := c.inner[0].inner // its fields have any names
		c.Type, c.widths = arrow.MapOf(entry[0].Type, entry[1].Type), []int{1, 4}
		c.inner[0].Type = c.Type.(*arrow.MapType).Elem()
	case 21:
		c.Type, c.widths = arrow.LargeListOfField(fields[0]), []int{1, 8}
	case 22:
		c.Type = arrow.RunEndEncodedOf(fields[0].Type, fields[1].Type)
	case 25:
		c.Type, c.widths = arrow.ListViewOfField(fields[0]), []int{1, 4, 4}
	case 26:
		c.Type, c.widths = arrow.LargeListViewOfField(fields[0]), []int{1, 8, 8}
	case 0:
		panic(fmt.Sprintf("column %s has no type", c.Name))
	default: // without its number of buffers, those of the other columns can't be found
		panic(&arrowconv.Error{Column: c.Name, Why: fmt.Sprintf("it has the type number %d, which this version of Fletch does not know: write the file without it", kind)})
	}
}

func (r *schemaReader) setUnion(c *column, fields []arrow.Field, t flatbuffers.Table) {
	var codes []arrow.UnionTypeCode
	for ids := r.bytes(t, 6, 4); len(ids) > 0; ids = ids[4:] {
		codes = append(codes, arrow.UnionTypeCode(ids[0]))
	}
	mode := arrow.SparseMode
	c.widths = []int{1}
	if t.GetInt16Slot(4, 0) != 0 {
		mode = arrow.DenseMode
		c.widths = append(c.widths, 4)
	}
	if len(codes) == 0 {
		for i := range fields {
			codes = append(codes, arrow.UnionTypeCode(i))
		}
	}
	c.Type = arrow.UnionOf(mode, fields, codes)
	if r.version < version5 {
		c.widths = append([]int{1}, c.widths...) // a bitmap that is never used
	}
}

func unitOf(unit int) arrow.TimeUnit {
	return []arrow.TimeUnit{arrow.Second, arrow.Millisecond, arrow.Microsecond, arrow.Nanosecond}[unit]
}
