package arrowconv

import (
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

var largeText = strings.Repeat("0123456789", 50_000)

// asStrings converts columns to optional strings, and returns the first.
func asStrings(t *testing.T, columns ...arrow.Array) *array.String {
	t.Helper()
	fields := slices.Repeat([]arrow.Field{{Name: "v", Type: arrow.BinaryTypes.String, Nullable: true}}, len(columns))
	rec, badRows, err := Record(columns, columns[0].Len(), arrow.NewSchema(fields, nil), memory.DefaultAllocator)
	if err != nil || len(badRows) > 0 {
		t.Fatal(err, badRows)
	}
	return rec.Column(0).(*array.String)
}

func sharesBytes(a *array.String, b arrow.Array) bool {
	return &a.ValueBytes()[0] == &b.(array.BinaryLike).ValueBytes()[0]
}

func TestLargeTextsAreNotCopied(t *testing.T) {
	for _, typ := range []arrow.DataType{arrow.BinaryTypes.String, arrow.BinaryTypes.LargeString} {
		part := array.NewSlice(column(t, typ, `["before","a",null,"","`+largeText+`","after"]`), 1, 5)
		got := asStrings(t, part)
		if got.String() != part.String() {
			t.Errorf("%s became %.40s", typ, got)
		}
		if !sharesBytes(got, part) {
			t.Errorf("%s was copied", typ)
		}
	}
}

func TestTextsKeepLittleElseInMemory(t *testing.T) {
	small, large := column(t, arrow.BinaryTypes.String, `["a"]`), column(t, arrow.BinaryTypes.String, `["`+largeText+`"]`)
	if sharesBytes(asStrings(t, small), small) {
		t.Error("a small column was not copied")
	}
	if sharesBytes(asStrings(t, large, large), large) {
		t.Error("half of a batch was not copied")
	}
}

// TestBytesOfNullsAreLeftOut has a null between two values. Its offsets also run backwards, which only a damaged file has.
func TestBytesOfNullsAreLeftOut(t *testing.T) {
	end := int32(len(largeText))
	for _, offsets := range [][]int32{{0, 1, 3, end}, {0, 3, 1, end}} {
		buffers := []*memory.Buffer{
			memory.NewBufferBytes([]byte{0b101}),
			memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(offsets)),
			memory.NewBufferBytes([]byte(largeText)),
		}
		got := asStrings(t, array.MakeFromData(array.NewData(arrow.BinaryTypes.String, 3, buffers, nil, 1, 0)))
		if got.Value(0) != largeText[:offsets[1]] || got.Value(1) != "" || got.Value(2) != largeText[offsets[2]:] {
			t.Errorf("%v became %.20q with the offsets %v", offsets, got.ValueBytes(), got.ValueOffsets())
		}
	}
}
