package exec

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

func TestLargestValue(t *testing.T) {
	type row struct {
		Text   string
		Tokens []int64
		Inner  struct{ Lines []string }
	}
	rows := make([]row, 1000)
	for i := range rows {
		rows[i].Text, rows[i].Tokens, rows[i].Inner.Lines = "small", []int64{1}, []string{"small"}
	}
	text := strings.Repeat("x", 8000)
	rows[333].Text, rows[333].Tokens, rows[333].Inner.Lines = text, make([]int64, 1000), []string{text}
	codec, err := batch.CodecOf[row]()
	if err != nil {
		t.Fatal(err)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	if err := b.Append(rows); err != nil {
		t.Fatal(err)
	}
	rec := b.Record()
	for i, c := range rec.Columns() {
		if large, ignored := largestValue(c.Data(), 100), largestValue(c.Data(), 8000); large != 8000 || ignored != 0 {
			t.Errorf("%s: %d bytes, and %d if that is small", rec.ColumnName(i), large, ignored)
		}
	}
	if n := largestValue(array.NewSliceData(rec.Column(0).Data(), 334, 1000), 100); n != 0 {
		t.Errorf("%d bytes after the large row", n)
	}
}
