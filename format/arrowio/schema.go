package arrowio

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	flatbuffers "github.com/google/flatbuffers/go"

	"fletch/format/internal/arrowconv"
	"fletch/internal/base/data/arrowmeta"
)

// schema says which columns a file has.
type schema struct {
	columns []*column
	names   []string
	swapped bool // the file has the bytes of numbers in the opposite order
}

// column is a column of a file, or a part of one. Record batches have one node for it and some buffers, then the same for its inner columns.
type column struct {
	arrow.Field
	// widths has, by buffer, the size of the numbers there in bytes.
	widths []int
	views  bool // more buffers follow, whose number the batch says
	inner  []*column
	// values is set if a batch has only indices into the dictionary with this ID.
	values     *column
	dictionary int64
}

const (
	// A field takes at least minFieldBytes in the metadata, and is at most maxDepth levels deep. Without these limits, damaged fields that form a
	// cycle would recurse forever.
	minFieldBytes = 12
	maxDepth      = 64
	// version5 changed how unions are stored.
	version5 = 4
)

// schemaReader reads the fields of one schema.
type schemaReader struct {
	version int16 // of the metadata
	fields  int   // so far
	text    int   // bytes of names and the like so far
}

// bytes returns a vector that is copied for each field. Damaged fields may all have the same one, which would take any amount of memory.
func (r *schemaReader) bytes(t flatbuffers.Table, slot flatbuffers.VOffsetT, elementBytes int) []byte {
	all := arrowmeta.Vector(t, slot, elementBytes)
	if r.text += len(all); r.text > maxMetadataBytes {
		panic(fmt.Sprintf("the names in the schema have more than %d bytes", maxMetadataBytes))
	}
	return all
}

func (r *schemaReader) read(t flatbuffers.Table) *schema {
	s := &schema{swapped: t.GetInt16Slot(slotSchemaEndianness, 0) != 0}
	for f := range arrowmeta.Tables(t, slotSchemaFields) {
		c := r.column(f, 0)
		s.columns, s.names = append(s.columns, c), append(s.names, c.Name)
	}
	return s
}

func (r *schemaReader) column(t flatbuffers.Table, depth int) *column {
	if r.fields++; r.fields > len(t.Bytes)/minFieldBytes || depth > maxDepth {
		panic("the schema has fields that contain each other")
	}
	c := &column{Name: string(r.bytes(t, slotFieldName, 1)), Nullable: t.GetBoolSlot(slotFieldNullable, false)}
	for f := range arrowmeta.Tables(t, slotFieldChildren) {
		c.inner = append(c.inner, r.column(f, depth+1))
	}
	typ, _ := arrowmeta.Table(t, slotFieldType) // some types have no table
	r.setType(c, t.GetByteSlot(slotFieldKind, 0), typ)
	encoding, ok := arrowmeta.Table(t, slotFieldDictionary)
	if !ok {
		return c
	}
	index := &column{Field: c.Field, values: c, dictionary: encoding.GetInt64Slot(slotEncodingID, 0)}
	index.Type, index.widths = arrow.PrimitiveTypes.Int32, []int{1, 4}
	if t, ok := arrowmeta.Table(encoding, slotEncodingIndex); ok {
		index.Type, index.widths[1] = integerOf(t)
	}
	index.Type = &arrow.DictionaryType{IndexType: index.Type, ValueType: c.Type}
	return index
}

// integerOf returns a type of integers, and their size in bytes.
func integerOf(t flatbuffers.Table) (arrow.DataType, int) {
	const slotBits, slotSigned = 4, 6
	bits := t.GetInt32Slot(slotBits, 0)
	types, ok := map[int32][2]arrow.DataType{
		8:   {arrow.PrimitiveTypes.Uint8, arrow.PrimitiveTypes.Int8},
		16:  {arrow.PrimitiveTypes.Uint16, arrow.PrimitiveTypes.Int16},
		32:  {arrow.PrimitiveTypes.Uint32, arrow.PrimitiveTypes.Int32},
		64:  {arrow.PrimitiveTypes.Uint64, arrow.PrimitiveTypes.Int64},
		128: wideIntegers,
	}[bits]
	switch {
	case !ok:
		panic(fmt.Sprintf("a column has integers of %d bits", bits))
	case t.GetBoolSlot(slotSigned, false):
		return types[1], int(bits / 8)
	}
	return types[0], int(bits / 8)
}

// wideIntegers are an extension of the format by Polars.
var wideIntegers = [2]arrow.DataType{arrowconv.NewUnsupported("UInt128"), arrowconv.NewUnsupported("Int128")}

func fieldsOf(columns []*column) (fields []arrow.Field) {
	for _, c := range columns {
		fields = append(fields, c.Field)
	}
	return fields
}
