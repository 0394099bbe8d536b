package arrowconv

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

// TestChunks converts a part of a column that has chunks with and without nulls, and bad values. Each result and each error must stay with its row.
func TestChunks(t *testing.T) {
	const rows, skipped, bad = 4 * chunkValues, 5, "bad"
	cents := &arrow.Decimal128Type{Precision: 38, Scale: 2}
	number := func(i int) (value, want string) {
		if i%100 == 1 {
			return "1099511627776", bad
		}
		return fmt.Sprint(i), fmt.Sprint(i)
	}
	for _, test := range []struct {
		from, to arrow.DataType
		row      func(i int) (value, want string)
	}{
		{arrow.PrimitiveTypes.Int64, arrow.PrimitiveTypes.Int16, number},
		{&arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int16, ValueType: arrow.PrimitiveTypes.Int64}, arrow.PrimitiveTypes.Int32, number},
		{cents, arrow.PrimitiveTypes.Int32, number},
		{cents, arrow.BinaryTypes.String, func(i int) (string, string) { return fmt.Sprint(i), fmt.Sprint(i, ".00") }},
		{arrow.BinaryTypes.String, arrow.FixedWidthTypes.Date32, func(i int) (string, string) {
			if i%100 == 1 {
				return strings.Repeat("x", chunkBytes/2), bad // two end a chunk
			}
			return batch.Date(i).String(), batch.Date(i).String()
		}},
	} {
		b := array.NewBuilder(memory.DefaultAllocator, test.from)
		var want []string
		for i := range rows {
			value, result := test.row(i)
			if i%7 == 0 && i < chunkValues || i > rows-3 {
				value, result = array.NullValueStr, array.NullValueStr
			}
			if err := b.AppendValueFromString(value); err != nil {
				t.Fatal(err)
			}
			want = append(want, result)
		}
		schema := arrow.NewSchema([]arrow.Field{{Name: "v", Type: test.to, Nullable: true}}, nil)
		rec, badRows, err := Record([]arrow.Array{array.NewSlice(b.NewArray(), skipped, rows)}, rows-skipped, schema, memory.DefaultAllocator)
		if err != nil {
			t.Fatal(err)
		}
		got := make([]string, rec.NumRows())
		for i := range got {
			got[i] = rec.Column(0).ValueStr(i)
		}
		for _, row := range badRows {
			got[row.Row] = bad
		}
		if !slices.Equal(got, want[skipped:]) {
			t.Errorf("%s to %s: %.200s", test.from, test.to, strings.Join(got, " "))
		}
	}
}
