package arrowconv

import (
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// asStrings converts a column to optional strings.
func asStrings(t *testing.T, a arrow.Array) *array.String {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{{Name: "v", Type: arrow.BinaryTypes.String, Nullable: true}}, nil)
	rec, badRows, err := Record([]arrow.Array{a}, a.Len(), schema, memory.DefaultAllocator)
	if err != nil || len(badRows) > 0 {
		t.Fatal(err, badRows)
	}
	return rec.Column(0).(*array.String)
}

func TestAdjacentTextsAreNotCopied(t *testing.T) {
	for _, typ := range []arrow.DataType{arrow.BinaryTypes.String, arrow.BinaryTypes.LargeString} {
		part := array.NewSlice(column(t, typ, `["before","a",null,"","bc","after"]`), 1, 5)
		got := asStrings(t, part)
		if want := `["a" (null) "" "bc"]`; got.String() != want {
			t.Errorf("%s: got %s, want %s", typ, got, want)
		}
		if &got.ValueBytes()[0] != &part.(array.BinaryLike).ValueBytes()[0] {
			t.Errorf("%s: the bytes were copied", typ)
		}
	}
}

// TestBytesOfNullsAreLeftOut has a null between two values. Its offsets also run backwards, which only a damaged file has.
func TestBytesOfNullsAreLeftOut(t *testing.T) {
	for want, offsets := range map[string][]int32{"adef": {0, 1, 3, 6}, "abcbcdef": {0, 3, 1, 6}} {
		buffers := []*memory.Buffer{
			memory.NewBufferBytes([]byte{0b101}),
			memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(offsets)),
			memory.NewBufferBytes([]byte("abcdef")),
		}
		got := asStrings(t, array.MakeFromData(array.NewData(arrow.BinaryTypes.String, 3, buffers, nil, 1, 0)))
		ends := []int32{0, offsets[1], offsets[1], int32(len(want))}
		if string(got.ValueBytes()) != want || !slices.Equal(got.ValueOffsets(), ends) {
			t.Errorf("%v became %q with the offsets %v", offsets, got.ValueBytes(), got.ValueOffsets())
		}
	}
}
