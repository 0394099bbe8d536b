package exec

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// TestDictionaryCountsOnce guards the memory of accumulators with strings, which keep a whole dictionary alive.
func TestDictionaryCountsOnce(t *testing.T) {
	const size = 10_000
	coded := func() arrow.Record {
		typ := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}
		b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "s", Type: typ}}, nil))
		if err := b.Field(0).(*array.BinaryDictionaryBuilder).AppendString(strings.Repeat("x", size)); err != nil {
			t.Fatal(err)
		}
		return b.NewRecord()
	}
	task, first := new(Task), coded()
	for i, c := range []struct {
		rec          arrow.Record
		dictionaries int64
	}{{first, 1}, {first, 1}, {coded(), 2}} {
		if task.countDecoded(c.rec); task.views.Read/size != c.dictionaries {
			t.Errorf("%d bytes after batch %d, want those of %d dictionaries", task.views.Read, i, c.dictionaries)
		}
	}
}
