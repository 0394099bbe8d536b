package parquetio

import (
	"bytes"
	"encoding/base64"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"fletch/format/internal/parquet"
)

// arrowSchemaOf returns the metadata ARROW:schema for a result of schemaOf, or "" if the file needs none. Only this metadata can say that a
// list has a fixed size. Readers apply it to all columns, so the others get the types that they have without it.
func arrowSchemaOf(root *parquet.Node, types []arrow.DataType) (string, error) {
	m := arrowMapping{types: types}
	schema := arrow.NewSchema(m.fields(root, false), nil)
	if !m.needed {
		return "", nil
	}
	var stream bytes.Buffer
	if err := ipc.NewWriter(&stream, ipc.WithSchema(schema)).Close(); err != nil {
		return "", fmt.Errorf("encode the Arrow schema: %w", err)
	}
	const endMarkerBytes = 8
	return base64.StdEncoding.EncodeToString(stream.Bytes()[:stream.Len()-endMarkerBytes]), nil
}

// arrowMapping gives Arrow types to the nodes of a schema.
type arrowMapping struct {
	types  []arrow.DataType // of the records, by column
	needed bool             // a list has got a fixed size
}

// fields returns the children of a group. nullable says that a struct around them, within the innermost list, may be null.
func (m *arrowMapping) fields(group *parquet.Node, nullable bool) (fields []arrow.Field) {
	for _, n := range group.Children {
		optional := n.Repetition == parquet.Optional
		fields = append(fields, arrow.Field{Name: n.Name, Type: m.typeOf(n, nullable || optional), Nullable: optional})
	}
	return fields
}

func (m *arrowMapping) typeOf(n *parquet.Node, nullable bool) arrow.DataType {
	switch {
	case !n.IsGroup():
		return arrowLeaf(n, m.types[n.Column])
	case n.Logical.Kind == parquet.Plain:
		return arrow.StructOf(m.fields(n, nullable)...)
	}
	switch inner := m.fields(n.Children[0], false); {
	case n.Logical.Kind == parquet.Map:
		t := arrow.MapOf(inner[0].Type, inner[1].Type)
		t.SetItemNullable(inner[1].Nullable)
		return t
	case n.Length == 0 || nullable: // older versions of pyarrow, such as 21, refuse a file in which a list of a fixed size is null
		return arrow.ListOfField(inner[0])
	default:
		m.needed = true
		return arrow.FixedSizeListOfField(n.Length, inner[0])
	}
}

// arrowLeaf returns the type that readers give a column whose values have the type t in the records.
func arrowLeaf(n *parquet.Node, t arrow.DataType) arrow.DataType {
	switch l := n.Logical; {
	case l.Kind == parquet.Timestamp && l.Nanos == 1:
		return arrow.FixedWidthTypes.Timestamp_ns
	case l.Kind == parquet.Timestamp:
		return arrow.FixedWidthTypes.Timestamp_us
	case t.ID() == arrow.DURATION:
		return arrow.PrimitiveTypes.Int64
	case t.ID() == arrow.FIXED_SIZE_LIST: // of bytes
		return &arrow.FixedSizeBinaryType{ByteWidth: int(n.Length)}
	}
	return t
}
