package parquetio

import (
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

func TestOpenPagesOfManyColumns(t *testing.T) {
	const columns, rows = 5000, 250
	fields := make([]arrow.Field, columns)
	for i := range fields {
		fields[i] = arrow.Field{Name: fmt.Sprint("c", i), Type: arrow.PrimitiveTypes.Float64}
	}
	schema, values := arrow.NewSchema(fields, nil), array.NewFloat64Builder(memory.DefaultAllocator)
	values.AppendValues(make([]float64, rows), nil)
	w, err := newWriter(schema, 1000, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	err = w.Write(array.NewRecord(schema, slices.Repeat([]arrow.Array{values.NewArray()}, columns), rows))
	if open := columns * w.shred.columns[0].openBytes(); err != nil || open > openPagesBytes {
		t.Errorf("the open pages have %d bytes, error %v", open, err)
	}
}
