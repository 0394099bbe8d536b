package parquetio

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/parquet"
)

func TestMapWhoseEntriesAreNoGroupDoesNotFit(t *testing.T) {
	entries := &parquet.Node{Name: "key_value", Type: parquet.Int32, Repetition: parquet.Repeated}
	stored := &parquet.Node{Column: -1, Logical: parquet.Logical{Kind: parquet.Map}, Children: []*parquet.Node{entries}}
	f, err := new(table).match(stored, arrow.Field{Type: arrow.ListOf(arrow.PrimitiveTypes.Int32)}, "labels")
	if want := `column "labels" is MAP, which does not fit`; err != nil || !strings.HasPrefix(f.unfit, want) {
		t.Errorf("got %+v and the error %v, want a field that says: %s", f, err, want)
	}
}
