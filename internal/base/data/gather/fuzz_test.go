package gather_test

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/gather"
)

// nestedRecord returns three rows with each kind of column, and a field that repeats the key.
func nestedRecord(f *testing.F) arrow.Record {
	field := func(name string, typ arrow.DataType) arrow.Field {
		return arrow.Field{Name: name, Type: typ, Nullable: true}
	}
	text := arrow.BinaryTypes.String
	item := arrow.StructOf(field("ok", arrow.FixedWidthTypes.Boolean), field("tags", arrow.ListOf(text)))
	schema := arrow.NewSchema([]arrow.Field{
		field("key", text),
		field("value", arrow.StructOf(field("name", text), field("n", arrow.PrimitiveTypes.Int64))),
		field("items", arrow.ListOf(item)),
		field("pair", arrow.FixedSizeListOf(2, arrow.PrimitiveTypes.Int16)),
		field("price", &arrow.Decimal128Type{Precision: 38}),
	}, nil)
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader(`[
		{"key": "a", "value": {"name": "a", "n": 1}, "items": [{"ok": true, "tags": ["x", null]}], "pair": [1, 2]},
		{"key": "bc", "value": {"name": "bc", "n": 700}, "items": null, "pair": [3, 4], "price": "5"},
		{"key": "", "value": {"name": "", "n": null}, "items": [{"ok": null, "tags": []}], "pair": [5, 6]}]`))
	if err != nil {
		f.Fatal(err)
	}
	return rec
}

// FuzzUnpacker checks that a piece never affects the next one, and that accepted rows can be packed again unchanged.
func FuzzUnpacker(f *testing.F) {
	rec := nestedRecord(f)
	_, pieces := pack(f, rec, []uint32{0, 0, 1}, 2)
	for _, p := range pieces {
		f.Add(p.To, uint16(len(p.Rows)))
	}
	f.Fuzz(func(t *testing.T, packed []byte, rows uint16) {
		u := gather.NewUnpacker(rec.Schema(), 1<<20)
		if u.Add(packed, int(rows)) != nil {
			rows = 0
		}
		if err := u.Add(pieces[0].To, 2); err != nil {
			t.Fatal(err)
		}
		got := u.Take()
		if next := got.NewSlice(int64(rows), got.NumRows()); !array.RecordEqual(next, rec.NewSlice(0, 2)) {
			t.Fatalf("the next piece has become %v", next)
		}
		_, again := pack(t, got, make([]uint32, got.NumRows()), 1)
		u = gather.NewUnpacker(rec.Schema(), 2<<20)
		if err := u.Add(again[0].To, len(again[0].Rows)); err != nil || !array.RecordEqual(u.Take(), got) {
			t.Fatalf("packing changes %v: %v", got, err)
		}
	})
}
