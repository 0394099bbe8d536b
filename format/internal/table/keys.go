package table

import (
	"encoding/binary"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/exact"
	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/batch"
)

// keyColumns returns the keys of equality deletes under unique names, since a dropped one may have the name of another, and the columns as
// which they are read. These have the widest type of their kind, so that a key is the same before and after a promotion.
func keyColumns(keys []*Field) (renamed []*Field, columns []arrow.Field, err error) {
	for _, key := range keys {
		f := *key
		f.Name += "#" + strconv.Itoa(int(f.ID))
		column := arrow.Field{Name: f.Name, Nullable: true}
		if f.Kind == Struct {
			var inner []arrow.Field
			f.Fields, inner, err = keyColumns(f.Fields)
			column.Type = arrow.StructOf(inner...)
		} else {
			column.Type, err = keyType(key)
		}
		if err != nil {
			return nil, nil, err
		}
		renamed, columns = append(renamed, &f), append(columns, column)
	}
	return renamed, columns, nil
}

func keyType(f *Field) (arrow.DataType, error) {
	switch f.Kind {
	case Bool:
		return arrow.FixedWidthTypes.Boolean, nil
	case Int8, Int16, Int32, Int64:
		return arrow.PrimitiveTypes.Int64, nil
	case Float32, Float64:
		return arrow.PrimitiveTypes.Float64, nil
	case Decimal:
		return &arrow.Decimal128Type{Precision: exact.Digits, Scale: f.Scale}, nil
	case Time:
		return arrow.FixedWidthTypes.Duration_ns, nil
	case String, Binary, Fixed, UUID:
		return arrow.BinaryTypes.Binary, nil
	case Date, Timestamp, TimestampNanos:
		return TimeType(), nil
	default:
		return nil, Errorf("equality deletes compare column %q, whose type %s Fletch can't compare: compact the table", f.Name, f.Type)
	}
}

// TimeType returns the type of a column that is read as a time.Time.
func TimeType() arrow.DataType {
	codec, _ := batch.CodecOf[struct{ At time.Time }]() //nolint:errcheck // the type is supported
	return codec.Schema().Field(0).Type
}

// appendKey appends the key of a row to dst. Keys are equal if and only if all their columns are, and a null equals a null.
type appendKey func(dst []byte, row int) []byte

func keysOf(columns ...arrow.Array) appendKey {
	parts := make([]appendKey, len(columns))
	for i, column := range columns {
		value := valuesOf(column)
		if s, ok := column.DataType().(*arrow.StructType); ok && !jsontext.IsTime(s) { // its columns are null where it is
			parts[i] = value
			continue
		}
		parts[i] = func(dst []byte, row int) []byte {
			if column.IsNull(row) {
				return append(dst, 0)
			}
			return value(append(dst, 1), row)
		}
	}
	return func(dst []byte, row int) []byte {
		for _, part := range parts {
			dst = part(dst, row)
		}
		return dst
	}
}

// valuesOf is keysOf for the rows of one column that are not null.
func valuesOf(column arrow.Array) appendKey {
	switch a := column.(type) {
	case *array.Struct:
		fields := make([]arrow.Array, a.NumField())
		for i := range fields {
			fields[i] = a.Field(i)
		}
		return keysOf(fields...)
	case *array.Boolean:
		return func(dst []byte, row int) []byte { return strconv.AppendBool(dst, a.Value(row)) }
	case *array.Binary:
		return func(dst []byte, row int) []byte {
			return append(binary.AppendUvarint(dst, uint64(a.ValueLen(row))), a.Value(row)...)
		}
	}
	width, values, first := column.DataType().(arrow.FixedWidthDataType).Bytes(), column.Data().Buffers()[1].Bytes(), column.Data().Offset()
	return func(dst []byte, row int) []byte { return append(dst, values[(first+row)*width:][:width]...) }
}
