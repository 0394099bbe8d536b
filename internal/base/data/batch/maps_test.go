package batch_test

import (
	"maps"
	"reflect"
	"slices"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/internal/base/data/batch"
)

// storedKeys returns the keys of sets as a codec stores them.
func storedKeys(t *rapid.T, codec *batch.RowCodec, sets []map[int64]struct{}) []int64 {
	b := codec.NewBuilder(memory.DefaultAllocator)
	if err := b.Append(unsafe.Pointer(&sets[0]), len(sets)); err != nil {
		t.Fatal(err)
	}
	rec, d, got := b.Record(), codec.NewDecoder(), make([]map[int64]struct{}, len(sets))
	if err := d.Reset(rec); err != nil {
		t.Fatal(err)
	}
	if d.Read(unsafe.Pointer(&got[0]), 0, len(got)); !reflect.DeepEqual(got, sets) {
		t.Fatalf("got %v, want %v", got, sets)
	}
	return rec.Column(0).(*array.List).ListValues().(*array.Int64).Int64Values()
}

// Only the codec with which the engine moves records may leave maps unsorted.
func TestOrderOfEntries(t *testing.T) {
	codec, unsorted := rowCodec[map[int64]struct{}](), 0
	rapid.Check(t, func(t *rapid.T) {
		set := rapid.OneOf(mapOf(rapid.Int64(), rapid.Just(struct{}{})), rapid.MapOfN(rapid.Int64(), rapid.Just(struct{}{}), 200, 300))
		sets := rapid.SliceOfN(set, 1, 8).Draw(t, "sets")
		var want []int64
		for _, s := range sets {
			want = append(want, slices.Sorted(maps.Keys(s))...)
		}
		for _, sorting := range []*batch.RowCodec{codec, codec.Unsorted(), codec.WithZones()} {
			if got := storedKeys(t, sorting, sets); !slices.Equal(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
		}
		if !slices.Equal(storedKeys(t, codec.WithZones().Unsorted(), sets), want) {
			unsorted++
		}
	})
	if unsorted == 0 {
		t.Error("the unsorted codec has sorted all maps")
	}
}
