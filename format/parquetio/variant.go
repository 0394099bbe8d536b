package parquetio

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/zerocopy"
)

// A VARIANT is a group with the columns metadata and value, which hold a binary encoding of any JSON-like value. A writer may shred it: it
// then moves some values to typed_value, which is a column, a list of further such groups, or a group of them for the members of an object.
// The reader assembles the group like a struct, with all typed values in the binary encoding, and then writes its JSON. See
// VariantEncoding.md and VariantShredding.md in the Parquet specification.
const (
	variantMetadata = "metadata"
	variantValue    = "value"
	variantTyped    = "typed_value"
)

// shredded marks the fields that get the values of their columns in the binary encoding.
const shredded = "parquetio.shredded"

// variant matches a string with a VARIANT.
func (t *table) variant(out *field) (*field, error) {
	stored := storedField(out.node)
	stored.Nullable, out.kind = out.Nullable, ofVariant
	return out, t.within(out, out.node, stored, out.path)
}

// storedField returns the field that reads a part of a VARIANT as it is stored.
func storedField(n *parquet.Node) arrow.Field {
	f := arrow.Field{Name: n.Name, Type: arrow.BinaryTypes.Binary, Nullable: true}
	switch {
	case n.Logical.Kind == parquet.List && len(n.Children) == 1 && len(n.Children[0].Children) == 1:
		f.Type = arrow.ListOfField(storedField(n.Children[0].Children[0]))
	case n.IsGroup():
		fields := make([]arrow.Field, len(n.Children))
		for i, child := range n.Children {
			fields[i] = storedField(child)
		}
		f.Type = arrow.StructOf(fields...)
	case n.Name == variantTyped:
		f.Metadata = arrow.NewMetadata([]string{shredded}, []string{""})
	}
	return f
}

// variantsOf converts the values of a typed_value column to the binary encoding.
func variantsOf(n *parquet.Node) (cast.Conversion, bool) {
	kind, ok := primitiveOf(n)
	return cast.Conversion{Convert: func(dst, src *flat.Values, _ func(int, string)) {
		for i := range src.Len() {
			dst.Bytes = appendPrimitive(dst.Bytes, kind, n.Logical.Scale, src.At(i))
			dst.Append(nil)
		}
	}}, ok
}

// primitiveOf returns the type that the values of a column have in the binary encoding.
func primitiveOf(n *parquet.Node) (kind primitive, ok bool) {
	l := n.Logical
	switch l.Kind {
	case parquet.String:
		return variantString, n.Type == parquet.ByteArray
	case parquet.UUID:
		return variantUUID, n.Width() == 16
	case parquet.Date:
		return variantDate, n.Type == parquet.Int32
	case parquet.Time:
		return variantTime, n.Type == parquet.Int64 && l.Nanos == 1e3
	case parquet.Timestamp:
		kind, ok = map[int64]primitive{1e3: variantMicros, 1: variantNanos}[l.Nanos]
		return kind + primitive(one(!l.UTC)), ok && n.Type == parquet.Int64
	case parquet.Decimal:
		if kind, ok = map[parquet.Type]primitive{parquet.Int32: variantDecimal4, parquet.Int64: variantDecimal8}[n.Type]; !ok {
			kind = variantDecimal16
		}
		stored := storedType(n).Kind
		isDecimal := stored == cast.Decimal || stored == cast.BigEndianDecimal
		return kind, isDecimal && l.Precision <= maxVariantDigits && 0 <= l.Scale && l.Scale <= maxVariantDigits
	}
	kind, ok = map[parquet.Type]primitive{
		parquet.Boolean: variantTrue, parquet.Int32: variantInt32, parquet.Int64: variantInt64,
		parquet.Float: variantFloat, parquet.Double: variantDouble, parquet.ByteArray: variantBinary,
	}[n.Type]
	return kind, ok && (l.Kind == parquet.Plain || l.Kind == parquet.Integer && l.Signed)
}

// appendPrimitive appends the binary encoding of a stored value.
func appendPrimitive(dst []byte, kind primitive, scale int32, stored []byte) []byte {
	if kind == variantTrue {
		return append(dst, byte(variantFalse-primitive(stored[0]&1))<<2)
	}
	switch dst = append(dst, byte(kind)<<2); kind {
	case variantString, variantBinary:
		dst = binary.LittleEndian.AppendUint32(dst, uint32(len(stored)))
	case variantDecimal4, variantDecimal8:
		dst = append(dst, byte(scale))
	case variantDecimal16:
		if _, digits := trimmed(stored); len(digits) > 16 {
			return dst // an incomplete value makes its row bad
		}
		v := cast.Saturated(stored[max(len(stored)-16, 0):])
		return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(append(dst, byte(scale)), v.LowBits()), uint64(v.HighBits()))
	}
	return append(dst, stored...)
}

// variant builds the JSON of a VARIANT.
func (a *assembler) variant(f *field, s slots) arrow.ArrayData {
	stored := array.MakeFromData(a.build(f.inner[0], s))
	groups := shreddingOf(stored)
	w := &variantWriter{reserve: a.take}
	p, row, offsets := a.batches[f.of], -1, make([]int32, 1, stored.Len()+1)
	for i := 0; i < p.entries && a.err == nil; i++ {
		if p.rep == nil || p.rep[i] == 0 {
			row++
		}
		if !s.has(p, i) {
			continue
		}
		if p.def == nil || p.def[i] >= f.node.MaxDef {
			if err := w.write(groups, len(offsets)-1); errors.Is(err, errVariant) {
				a.report(row, f, err.Error())
			} else if err != nil {
				a.err = fmt.Errorf("column %q: %w", f.path, err)
			}
		}
		offsets = append(offsets, int32(len(w.text)))
	}
	if a.err != nil {
		return noneOf(f.Type, stored.Len()).Data()
	}
	buffers := []*memory.Buffer{stored.Data().Buffers()[0], memory.NewBufferBytes(zerocopy.SliceBytes(offsets)), memory.NewBufferBytes(w.text)}
	return array.NewData(f.Type, stored.Len(), buffers, nil, stored.NullN(), 0)
}

// shredding has the columns of a group in a VARIANT. Those that the file lacks are nil.
type shredding struct {
	metadata, value *array.Binary
	typed           arrow.Array
	inner           []*shredding // by field if typed is a struct; the elements if it is a list
}

func shreddingOf(group arrow.Array) *shredding {
	child := func(name string) arrow.Array {
		if s, ok := group.(*array.Struct); ok {
			if i, ok := s.DataType().(*arrow.StructType).FieldIdx(name); ok {
				return s.Field(i)
			}
		}
		return nil
	}
	s := &shredding{typed: child(variantTyped)}
	s.metadata, _ = child(variantMetadata).(*array.Binary)
	s.value, _ = child(variantValue).(*array.Binary)
	switch typed := s.typed.(type) {
	case *array.List:
		s.inner = []*shredding{shreddingOf(typed.ListValues())}
	case *array.Struct:
		for i := range typed.NumField() {
			s.inner = append(s.inner, shreddingOf(typed.Field(i)))
		}
	}
	return s
}

func (s *shredding) hasValue(slot int) bool { return s.value != nil && s.value.IsValid(slot) }
func (s *shredding) hasTyped(slot int) bool { return s.typed != nil && s.typed.IsValid(slot) }
