package parquetio

import (
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/cast"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/parquet"
	"fletch/format/internal/writecheck"
)

// schemaOf returns the schema of the files that hold records of an Arrow schema, and the type of each column's values.
func schemaOf(schema *arrow.Schema, timeNanos int64) (*parquet.Node, []arrow.DataType, error) {
	s := &schemaWriter{timeNanos: timeNanos}
	root := &parquet.Node{Name: "schema", Column: -1}
	for _, f := range schema.Fields() {
		s.add(root, f)
	}
	if len(s.types) == 0 && s.err == nil {
		s.err = errors.New("the records have no fields, so the file would have no columns: give their type an exported field")
	}
	return root, s.types, s.err
}

type schemaWriter struct {
	timeNanos int64            // the unit of times
	types     []arrow.DataType // by column
	err       error
}

// add adds the node of a field to its group.
func (s *schemaWriter) add(group *parquet.Node, f arrow.Field) {
	if inner, ok := jsontext.Boxed(f); ok { // both kinds of null become one
		f = inner
	}
	n := s.child(group, f.Name, parquet.Required)
	if f.Nullable {
		n.Repetition = parquet.Optional
		n.MaxDef++
	}
	if _, ok := cast.ByteArray(f.Type); ok {
		s.column(n, f.Type)
		return
	}
	switch t := f.Type.(type) {
	case *arrow.ListType, *arrow.FixedSizeListType:
		s.list(n, t)
	case *arrow.StructType:
		if jsontext.IsTime(t) {
			s.column(n, t)
			return
		}
		if t.NumFields() == 0 {
			s.err = errors.Join(s.err, fmt.Errorf("the struct %q has no fields, so it can't be a column: leave it out with the tag `fletch:\"-\"`", f.Name))
		}
		for _, inner := range t.Fields() {
			s.add(n, inner)
		}
	default:
		s.column(n, t)
	}
}

// child adds a group without children, which may become a column.
func (s *schemaWriter) child(group *parquet.Node, name string, r parquet.Repetition) *parquet.Node {
	n := &parquet.Node{Name: name, Repetition: r, Column: -1, MaxDef: group.MaxDef, MaxRep: group.MaxRep}
	group.Children = append(group.Children, n)
	return n
}

// list adds what is below a list. A list of keys with values is a map.
func (s *schemaWriter) list(n *parquet.Node, t arrow.DataType) {
	element := t.(arrow.ListLikeType).ElemField()
	n.Logical.Kind = parquet.List
	repeated := s.child(n, "list", parquet.Repeated)
	repeated.MaxDef++
	repeated.MaxRep++
	if writecheck.IsMap(t) {
		n.Logical.Kind, repeated.Name = parquet.Map, "key_value"
		for _, f := range element.Type.(*arrow.StructType).Fields() {
			s.add(repeated, f)
		}
		return
	}
	if array, ok := t.(*arrow.FixedSizeListType); ok {
		n.Length = array.Len()
	}
	element.Name = "element"
	s.add(repeated, element)
}

// column makes a node a column.
func (s *schemaWriter) column(n *parquet.Node, t arrow.DataType) {
	n.Column = len(s.types)
	s.types = append(s.types, t)
	if size, ok := cast.ByteArray(t); ok {
		n.Type, n.Length = parquet.FixedLenByteArray, int32(size)
		return
	}
	switch t := t.(type) {
	case *arrow.BooleanType:
		n.Type = parquet.Boolean
	case *arrow.StringType:
		n.Type, n.Logical.Kind = parquet.ByteArray, parquet.String
	case *arrow.BinaryType:
		n.Type = parquet.ByteArray
	case *arrow.Float32Type:
		n.Type = parquet.Float
	case *arrow.Float64Type:
		n.Type = parquet.Double
	case *arrow.DurationType, *arrow.Int64Type:
		n.Type = parquet.Int64
	case *arrow.Int32Type:
		n.Type = parquet.Int32
	case *arrow.Date32Type:
		n.Type, n.Logical.Kind = parquet.Int32, parquet.Date
	case *arrow.StructType:
		n.Type, n.Logical = parquet.Int64, parquet.Logical{Kind: parquet.Timestamp, Nanos: s.timeNanos, UTC: true}
	case *arrow.Decimal128Type:
		n.Type, n.Length = parquet.FixedLenByteArray, 16
		n.Logical = parquet.Logical{Kind: parquet.Decimal, Precision: t.Precision, Scale: t.Scale}
	default:
		s.integer(n, t)
	}
}

func (s *schemaWriter) integer(n *parquet.Node, t arrow.DataType) {
	fixed, ok := t.(arrow.FixedWidthDataType)
	if !ok || !arrow.IsInteger(t.ID()) {
		s.err = errors.Join(s.err, fmt.Errorf("column %q has the type %v, which parquetio can't write", n.Name, t))
		return
	}
	if n.Type = parquet.Int32; fixed.BitWidth() == 64 {
		n.Type = parquet.Int64
	}
	n.Logical = parquet.Logical{Kind: parquet.Integer, Bits: int8(fixed.BitWidth()), Signed: !arrow.IsUnsignedInteger(t.ID())}
}
