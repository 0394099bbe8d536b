package shuffle

import "github.com/apache/arrow/go/v15/arrow"

// RowBytes returns the size of a record's rows: one byte for each row, and its values. The size of some rows is the sum of the rows' sizes,
// however they are divided into records. Frames don't have that property: their number, and the bytes around the rows, depend on the memory
// that a writer was granted. Plans depend on sizes, and must be the same in every run.
func RowBytes(rec arrow.Record) int64 {
	n := rec.NumRows()
	for _, c := range rec.Columns() {
		n += valueBytes(c.Data())
	}
	return n
}

// valueBytes returns the size of a whole column, whose rows begin at offset zero. A null is as large as the value in its place.
func valueBytes(column arrow.ArrayData) (n int64) {
	rows := int64(column.Len())
	switch t := column.DataType().(type) {
	case *arrow.BooleanType:
		return rows
	case *arrow.StringType, *arrow.BinaryType:
		if rows > 0 {
			ends := arrow.Int32Traits.CastFromBytes(column.Buffers()[1].Bytes())
			n = int64(ends[rows])
		}
		return n + 4*rows
	case *arrow.ListType:
		n = 4 * rows
	case arrow.FixedWidthDataType:
		if len(column.Children()) == 0 {
			return rows * int64(t.BitWidth()/8)
		}
	}
	for _, child := range column.Children() {
		n += valueBytes(child)
	}
	return n
}
