package gather

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// Builder collects rows. Its columns have 32-bit offsets, so it must be emptied before it holds 2 GiB. Append panics before they could
// overflow.
type Builder struct {
	schema  *arrow.Schema
	columns columns
	rows    int
}

// NewBuilder returns an empty Builder for rows of schema. It holds no memory before the first row.
func NewBuilder(schema *arrow.Schema) (*Builder, error) {
	b := &Builder{schema: schema, columns: make([]column, 0, schema.NumFields())}
	for i := range schema.NumFields() {
		f := schema.Field(i) // Fields would copy them all
		if err := supported(f.Name, f.Type); err != nil {
			return nil, fmt.Errorf("gather: %w", err)
		}
		b.columns = append(b.columns, newColumn(f.Type))
	}
	return b, nil
}

// Append appends rows of src, whose schema is that of the Builder.
func (b *Builder) Append(src *Source, rows []uint32) {
	b.columns.append(src.columns, rows)
	b.rows += len(rows)
}

// AppendAll appends all rows of src. Buffers grow in a few large steps towards what the Builder is expected to hold in the
// end, and little beyond that.
func (b *Builder) AppendAll(src *Source, expectedBytes int64) {
	const slack, maxGrowth = 1.125, 4
	growth := slack * min(max(float64(expectedBytes)/float64(b.Bytes()+src.Bytes()+1), 1), maxGrowth)
	b.columns.appendAll(src.columns, growth)
	b.rows += src.rows
}

// Rows returns the number of rows held.
func (b *Builder) Rows() int { return b.rows }

// Bytes returns the exact number of bytes in the buffers of the Builder's record.
func (b *Builder) Bytes() int64 { return b.columns.bytes() }

// RowBytes returns what shuffle.RowBytes does for the Builder's record, without making that.
func (b *Builder) RowBytes() int64 { return int64(b.rows) + b.columns.rowBytes() }

// Capacity returns how many bytes of memory the Builder holds for rows, used or not.
func (b *Builder) Capacity() int64 { return b.columns.capacity() }

// Record returns the rows as a record over the Builder's buffers. It is valid until the next Append, Reset or Free.
func (b *Builder) Record() arrow.Record { return b.record(column.data) }

// Take empties the Builder and keeps up to keepBytes of its memory. It returns a copy of the rows without spare capacity, which SizeOf omits.
func (b *Builder) Take(keepBytes int64) arrow.Record {
	rec := b.record(func(c column) arrow.ArrayData { return copyBuffers(c.data()) })
	if b.Reset(); b.Capacity() > keepBytes {
		b.Free()
	}
	return rec
}

func (b *Builder) record(data func(column) arrow.ArrayData) arrow.Record {
	columns := make([]arrow.Array, len(b.columns))
	for i, c := range b.columns {
		columns[i] = array.MakeFromData(data(c))
	}
	return array.NewRecord(b.schema, columns, int64(b.rows))
}

func copyBuffers(data arrow.ArrayData) arrow.ArrayData {
	for _, b := range data.Buffers() {
		if b != nil {
			b.Reset(slices.Clone(b.Bytes()))
		}
	}
	for _, child := range data.Children() {
		copyBuffers(child)
	}
	return data
}

// Reset drops the rows and keeps the memory.
func (b *Builder) Reset() {
	b.columns.reset()
	b.rows = 0
}

// Free drops the rows and the memory.
func (b *Builder) Free() {
	for i := range b.columns {
		b.columns[i] = newColumn(b.schema.Field(i).Type)
	}
	b.rows = 0
}

// column collects the rows of one column, and of the columns below it.
type column interface {
	append(src *view, rows []uint32)
	appendAll(src *view, growth float64)
	bytes() int64
	capacity() int64
	rowBytes() int64
	data() arrow.ArrayData
	reset()
}

// columns are those of a record, or the fields of a struct.
type columns []column

func (all columns) append(src []view, rows []uint32) {
	for i, c := range all {
		c.append(&src[i], rows)
	}
}

func (all columns) appendAll(src []view, growth float64) {
	for i, c := range all {
		c.appendAll(&src[i], growth)
	}
}

func (all columns) bytes() (n int64) {
	for _, c := range all {
		n += c.bytes()
	}
	return n
}

func (all columns) rowBytes() (n int64) {
	for _, c := range all {
		n += c.rowBytes()
	}
	return n
}

func (all columns) capacity() (n int64) {
	for _, c := range all {
		n += c.capacity()
	}
	return n
}

func (all columns) reset() {
	for _, c := range all {
		c.reset()
	}
}

// newColumn returns a column of a supported type.
func newColumn(dt arrow.DataType) column {
	switch t := dt.(type) {
	case *arrow.BooleanType:
		return &boolean{}
	case *arrow.StringType, *arrow.BinaryType:
		return &binary{dt: dt}
	case *arrow.ListType:
		return &list{dt: t, child: newColumn(t.Elem())}
	case *arrow.FixedSizeListType:
		return &fixedList{dt: t, child: newColumn(t.Elem())}
	case *arrow.StructType:
		s := &structure{dt: t, children: make([]column, 0, t.NumFields())}
		for _, f := range t.Fields() {
			s.children = append(s.children, newColumn(f.Type))
		}
		return s
	}
	switch width(dt) {
	case 1:
		return &fixed[uint8]{dt: dt}
	case 2:
		return &fixed[uint16]{dt: dt}
	case 4:
		return &fixed[uint32]{dt: dt}
	case 8:
		return &fixed[uint64]{dt: dt}
	default:
		return &fixed[[2]uint64]{dt: dt}
	}
}
