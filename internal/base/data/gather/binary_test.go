package gather_test

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/gather"
)

// Short strings and long ones are copied in different ways, and so are those at the end of the source.
func TestStringsOfEachLength(t *testing.T) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "s", Type: arrow.BinaryTypes.String}}, nil))
	var rows []uint32
	for i := range 70 {
		b.Field(0).(*array.StringBuilder).Append(strings.Repeat(string(rune('0'+i)), 69-i))
		rows = append(rows, uint32(i*3%70))
	}
	from := b.NewRecord()
	to, err := gather.Rows(from, rows)
	if err != nil {
		t.Fatal(err)
	}
	for i, row := range rows {
		if got, want := to.Column(0).ValueStr(i), from.Column(0).ValueStr(int(row)); got != want {
			t.Errorf("row %d is %q, want %q", row, got, want)
		}
	}
}
