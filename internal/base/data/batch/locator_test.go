package batch_test

import (
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

func TestLocator(t *testing.T) {
	type item struct {
		Name string
		Size uint8
	}
	type order struct {
		ID    uint8
		Items []item
		Notes map[string]string
	}
	orders := []order{
		{ID: 'a', Items: []item{{"nail", 'b'}}},
		{ID: 'c', Items: []item{{"bolt", 'd'}, {"nut", 'e'}}, Notes: map[string]string{"door": "back"}},
		{ID: 'f'},
	}
	codec, err := batch.CodecOf[order]()
	if err != nil {
		t.Fatal(err)
	}
	builder := codec.NewBuilder(memory.DefaultAllocator)
	defer builder.Release()
	if err := builder.Append(orders); err != nil {
		t.Fatal(err)
	}
	whole := builder.Record()
	defer whole.Release()
	rest := whole.NewSlice(1, 3)
	defer rest.Release()
	locator := batch.NewLocator(rest)
	for row, want := range [][]string{{"c", "boltnut", "de", "door", "back"}, {"f"}} {
		if got := locator.Append(nil, row, row+1); !slices.Equal(got, want) {
			t.Errorf("row %d has the bytes %q, want %q", row, got, want)
		}
	}
}
