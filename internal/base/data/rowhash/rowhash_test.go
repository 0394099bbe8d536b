package rowhash

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/decimal"
)

type record struct {
	Flag     bool
	Small    int8
	Medium   uint16
	Float    float32
	Long     int64
	Money    decimal.Decimal[decimal.Places2]
	A, B     string
	Bytes    []byte
	At       time.Time
	Maybe    batch.Optional[int64]
	Pair     [2]int32
	Lists    [][]string
	Children map[string]*struct{ N int }
}

// differentRecords returns records of which no two are equal.
func differentRecords() []record {
	all := []record{
		{}, {Flag: true}, {Small: 1}, {Medium: 1}, {Float: 1}, {Long: 1}, {Money: decimal.Of[decimal.Places2](1)},
		{A: "a"}, {B: "a"}, {A: "a", B: "b"}, {A: "b", B: "a"}, {A: "ab"}, {Bytes: []byte{0}}, {Bytes: []byte{0, 0}},
		{At: time.Unix(1, 0).UTC()}, {At: time.Unix(1, 1).UTC()}, {Maybe: batch.Some[int64](0)}, {Maybe: batch.Some[int64](1)},
		{Pair: [2]int32{0, 1}}, {Pair: [2]int32{1, 0}}, {Lists: [][]string{{"a", "b"}}}, {Lists: [][]string{{"a"}, {"b"}}},
		{Lists: [][]string{slices.Repeat([]string{"a"}, 3*Rows)}},
		{Lists: [][]string{append(slices.Repeat([]string{"a"}, 3*Rows-1), "b")}},
		{Children: map[string]*struct{ N int }{"a": nil}}, {Children: map[string]*struct{ N int }{"a": {}}},
	}
	for length := 1; length < 20; length++ {
		all = append(all, record{A: strings.Repeat("x", length)})
		for at := range length {
			all = append(all, record{A: strings.Repeat("x", at) + "y" + strings.Repeat("x", length-at-1)})
		}
	}
	return all
}

func wantDifferent(t *testing.T, records []record, hashes []uint64) {
	t.Helper()
	for i, h := range hashes {
		if first := slices.Index(hashes, h); first < i {
			t.Errorf("%+v and %+v have the same hash", records[first], records[i])
		}
	}
}

func TestBatch(t *testing.T) {
	codec, err := batch.RowCodecOf(reflect.TypeFor[record]())
	if err != nil {
		t.Fatal(err)
	}
	encode := func(records []record) arrow.Record {
		b := codec.NewBuilder(memory.NewGoAllocator())
		if err := b.Append(unsafe.Pointer(&records[0]), len(records)); err != nil {
			t.Fatal(err)
		}
		return b.Record()
	}
	records := differentRecords()
	all, hashes := encode(records), make([]uint64, len(records))
	Batch(hashes, all.Columns(), 0)
	wantDifferent(t, records, hashes)
	for i := range records {
		var alone, sliced, later [1]uint64
		Batch(alone[:], encode(records[i:i+1]).Columns(), 0)
		Batch(sliced[:], all.NewSlice(int64(i), int64(i+1)).Columns(), 0)
		Batch(later[:], all.Columns(), i)
		if alone[0] != hashes[i] || sliced[0] != hashes[i] || later[0] != hashes[i] {
			t.Errorf("the hash of %+v depends on its batch", records[i])
		}
	}
}

func TestBytesUnderNulls(t *testing.T) {
	b := array.NewInt64Builder(memory.NewGoAllocator())
	b.AppendValues([]int64{1, 2, 1}, []bool{false, false, true})
	var hashes [3]uint64
	if Batch(hashes[:], []arrow.Array{b.NewArray()}, 0); hashes[0] != hashes[1] || hashes[0] == hashes[2] {
		t.Errorf("two nulls and a value have the hashes %x", hashes)
	}
}

func hashRecords[T any](t *testing.T, records []T) (hashes []uint64, ok bool) {
	t.Helper()
	r, err := NewRecords([]Field{{Type: reflect.TypeFor[T]()}})
	if err != nil {
		t.Fatal(err)
	}
	hashes = make([]uint64, len(records))
	return hashes, r.Hash(hashes, unsafe.Pointer(&records[0]), unsafe.Sizeof(records[0]))
}

func TestRecords(t *testing.T) {
	records := differentRecords()
	hashes, _ := hashRecords(t, records)
	wantDifferent(t, records, hashes)
	if absent, ok := hashRecords(t, []record{{Maybe: batch.Optional[int64]{Value: 7}}}); !ok || absent[0] != hashes[0] {
		t.Error("the hash depends on a value that is absent")
	}
}

type refusing struct{ n int }

func (refusing) MarshalText() ([]byte, error) { return nil, errors.New("no text") }

func (r *refusing) UnmarshalText(text []byte) error {
	r.n = len(text)
	return nil
}

func TestValueThatRefusesEncoding(t *testing.T) {
	if _, ok := hashRecords(t, []struct{ R refusing }{{}}); ok {
		t.Error("a value without an encoding has a hash")
	}
}
