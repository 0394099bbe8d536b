package saved

import (
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// timeColumn is the index of the time of a result. Batches hold a time as seconds and nanoseconds. Segments have a timestamp there, so that
// other programs can filter by it. Times in requests and results stay as they are, because a timestamp can't hold all of them.
const timeColumn = 1

// fileSchema returns the schema of the segments for batches of a schema.
func fileSchema(schema *arrow.Schema) *arrow.Schema {
	fields := slices.Clone(schema.Fields())
	fields[timeColumn].Type = arrow.FixedWidthTypes.Timestamp_ns
	return arrow.NewSchema(fields, nil)
}

// nanosOf returns the time of a row of a batch, in nanoseconds since 1970.
func nanosOf(rec arrow.Record, row int) int64 {
	times := rec.Column(timeColumn).(*array.Struct)
	return int64(times.Field(0).(*array.Timestamp).Value(row))*1e9 + int64(times.Field(1).(*array.Int32).Value(row))
}

// newestOf returns the latest time in a batch, or zero.
func newestOf(rec arrow.Record) (nanos int64) {
	for row := range int(rec.NumRows()) {
		nanos = max(nanos, nanosOf(rec, row))
	}
	return nanos
}

// toFile converts a batch to the schema of segments.
func toFile(rec arrow.Record, schema *arrow.Schema) arrow.Record {
	stamps := make([]int64, rec.NumRows())
	for i := range stamps {
		stamps[i] = nanosOf(rec, i)
	}
	return withTimes(rec, schema, dataOf(schema.Field(timeColumn).Type, stamps))
}

// fromFile is the opposite of toFile.
func fromFile(rec arrow.Record, schema *arrow.Schema) arrow.Record {
	stamps := rec.Column(timeColumn).(*array.Timestamp)
	seconds, nanos := make([]int64, stamps.Len()), make([]int32, stamps.Len())
	for i := range seconds {
		t := time.Unix(0, int64(stamps.Value(i)))
		seconds[i], nanos[i] = t.Unix(), int32(t.Nanosecond())
	}
	t := schema.Field(timeColumn).Type.(*arrow.StructType)
	parts := []arrow.ArrayData{dataOf(t.Field(0).Type, seconds), dataOf(t.Field(1).Type, nanos)}
	return withTimes(rec, schema, array.NewData(t, stamps.Len(), []*memory.Buffer{nil}, parts, 0, 0))
}

func dataOf[T int32 | int64](t arrow.DataType, values []T) arrow.ArrayData {
	return array.NewData(t, len(values), []*memory.Buffer{nil, memory.NewBufferBytes(arrow.GetBytes(values))}, nil, 0, 0)
}

func withTimes(rec arrow.Record, schema *arrow.Schema, times arrow.ArrayData) arrow.Record {
	columns := slices.Clone(rec.Columns())
	columns[timeColumn] = array.MakeFromData(times)
	return array.NewRecord(schema, columns, rec.NumRows())
}
