package parquetio

import (
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/jsontext"
	"fletch/format/internal/parquet"
)

// goType returns the type of a field as its author wrote it, or close to that.
func goType(f arrow.Field) string {
	if inner, ok := jsontext.Boxed(f); ok {
		return "an Optional of " + goType(inner)
	}
	name := typeName(f.Type)
	if f.Nullable && !strings.HasPrefix(name, "[]") {
		return "Optional[" + name + "]"
	}
	return name
}

func typeName(t arrow.DataType) string {
	switch t := t.(type) {
	case *arrow.StringType:
		return "string"
	case *arrow.BinaryType:
		return "[]byte"
	case *arrow.Date32Type:
		return "engine.Date"
	case *arrow.DurationType:
		return "time.Duration"
	case *arrow.StructType:
		if jsontext.IsTime(t) {
			return "time.Time"
		}
		return "a struct"
	case *arrow.ListType:
		return "[]" + typeName(t.Elem())
	case *arrow.FixedSizeListType:
		return fmt.Sprintf("[%d]%s", t.Len(), typeName(t.Elem()))
	case *arrow.Decimal128Type:
		return fmt.Sprintf("a decimal with %d digits, %d of them after the point,", t.Precision, t.Scale)
	}
	return t.Name()
}

// fits names a Go type that takes the values of a column.
func fits(n *parquet.Node) string {
	switch n.Logical.Kind {
	case parquet.String, parquet.Enum, parquet.JSON:
		return "a string"
	case parquet.Date:
		return "an engine.Date or a time.Time"
	case parquet.Timestamp:
		return "a time.Time"
	case parquet.Time:
		return "a time.Duration"
	case parquet.Decimal:
		return fmt.Sprintf("an engine.Decimal with %d places or more, or a string", n.Logical.Scale)
	case parquet.UUID:
		return "a string or a [16]byte"
	case parquet.Float16:
		return "a float32"
	}
	switch n.Type {
	case parquet.Boolean:
		return "a bool"
	case parquet.Int32, parquet.Int64:
		s, _ := sourceOf(n)
		if !s.signed {
			return fmt.Sprintf("a uint%d", s.bits)
		}
		return fmt.Sprintf("an int%d", s.bits)
	case parquet.Int96:
		return "a time.Time"
	case parquet.Float:
		return "a float32 or a float64"
	case parquet.Double:
		return "a float64"
	}
	return "a []byte"
}
