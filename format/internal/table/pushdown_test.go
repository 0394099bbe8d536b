package table

import (
	"math/rand/v2"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/exec"
	"fletch/format/internal/tablescan"
	"fletch/format/source"
	"fletch/local"
)

func wantTotal[T any](t *testing.T, f fixed, want int64, column func(*T, *int64) agg.Column, options ...source.Option) {
	t.Helper()
	total := engine.Summarize(read[T](engine.NewJob("total"), f.open, Options{}, options...), func(in *T, out *int64) agg.Columns { return agg.Columns{column(in, out)} })
	got, err := local.CollectWith(t.Context(), total, local.Config{SplitBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	same(t, got, []int64{want})
}

// TestTotalsWithDeletes has a row group that two tasks share. Only the first one has the deleted row.
func TestTotalsWithDeletes(t *testing.T) {
	type row struct {
		ID    int64
		Noise []byte
	}
	rows, noise := make([]row, 90), rand.NewChaCha8([32]byte{})
	for i := range rows {
		rows[i] = row{int64(i), make([]byte, 100<<10)}
		noise.Read(rows[i].Noise)
	}
	whole, id := write(t, rows...), []*Field{field(1, "id", Int64)}
	byVector, byKey := whole, whole
	byVector.Vector = &Vector{Inline: encodeVector(t, 0), Rows: 1}
	byKey.Shared = []*Deletes{{Keys: id, Files: []DeleteFile{writeDeletes(t, 1, idRow{0})}}}
	for i, f := range []File{whole, byVector, byKey} {
		table, deleted := fixed{fields: id, files: []File{f}}, int64(min(i, 1))
		wantTotal(t, table, 90-deleted, func(_ *struct{}, n *int64) agg.Column { return agg.Count(n) })
		wantTotal(t, table, deleted, func(r *struct{ N int64 }, n *int64) agg.Column { return agg.Min(n, &r.N) }, source.Column("N", "id"))
	}
	added := fixed{fields: []*Field{field(7, "added", Int64), id[0]}, files: []File{whole}}
	wantTotal(t, added, 90, func(_ *struct{}, n *int64) agg.Column { return agg.Count(n) })
}

func TestSubstringsAndFunctions(t *testing.T) {
	type row struct {
		ID   int64
		Name string
	}
	table := fixed{
		fields: []*Field{field(1, "id", Int64), withDefault(t, field(2, "name", String), "none")},
		files:  []File{write(t, row{0, "zero"}, row{1, "one"}), write(t, idRow{2})},
	}
	wantRows(t, table, condition("name", "contains", "on"), idRows(1, 3))
	wantRows(t, table, condition("name", "suffix", "o"), idRows(0, 1))
	wantRows(t, table, condition("name", "if", func(s string) bool { return len(s) == 4 }), []idRow{{0}, {2}})
}

type restricted struct {
	tablescan.Reader
	got exec.Pushdown
}

func (r *restricted) Restrict(p exec.Pushdown) { r.got = p }

func TestEqualityDeletesKeepTheirRanges(t *testing.T) {
	for _, keys := range [][]*Field{nil, {field(1, "id", Int64)}} {
		inner := new(restricted)
		r := &reader{Reader: inner, layout: &layout{Deletes: []*Deletes{{Keys: keys}}}}
		r.Restrict(exec.Pushdown{Restrictions: make([]exec.Restriction, 1), Top: 1, RealignBytes: 1})
		if p := inner.got; len(p.Restrictions) != 1 || (p.RealignBytes == 1) != (keys == nil) || (p.Top == 1) != (keys == nil) {
			t.Errorf("with the keys %v, the reader gets %+v", keys, p)
		}
	}
}

func TestCountOfDeletedRows(t *testing.T) {
	var deleted bitmap
	deleted.AddMany([]uint32{0, 5, 6, 70_000})
	for _, c := range [][3]int64{{0, 0, 0}, {0, 1, 1}, {1, 5, 0}, {5, 7, 2}, {6, 1 << 40, 2}, {1 << 33, 1 << 34, 0}} {
		if got := deleted.Count(c[0], c[1]); got != c[2] {
			t.Errorf("%d rows from %d to %d are deleted, want %d", got, c[0], c[1], c[2])
		}
	}
}
