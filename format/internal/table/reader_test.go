package table

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/RoaringBitmap/roaring/v2/roaring64"
	"pgregory.net/rapid"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
	_ "fletch/test/seed" // seeds rapid
)

type position struct {
	File string `fletch:"file_path"`
	Row  int64  `fletch:"pos"`
}

func writeDeletes[T any](t *testing.T, sequence int64, records ...T) DeleteFile {
	t.Helper()
	f := write(t, records...)
	return DeleteFile{f.Location, f.Size, sequence}
}

func encodeVector(tb testing.TB, rows ...uint64) []byte {
	tb.Helper()
	data, err := roaring64.BitmapOf(rows...).ToBytes()
	if err != nil {
		tb.Fatal(err)
	}
	return slices.Concat(portableMagic, data)
}

func frame(vector []byte) []byte {
	return binary.BigEndian.AppendUint32(append(binary.BigEndian.AppendUint32(nil, uint32(len(vector))), vector...), crc32.ChecksumIEEE(vector))
}

func TestPositionDeletes(t *testing.T) {
	const n = 50_000
	a, b, c := write(t, idRows(0, n)...), write(t, idRows(n, n+3)...), write(t, idRows(n+3, n+6)...)
	isDeleted := func(id int64) bool { return id < n && (id < 35_000 || id%7 == 0) } // whole batches, too
	var many []position
	for _, r := range filtered(idRows(0, n), func(r idRow) bool { return isDeleted(r.ID) }) {
		many = append(many, position{a.Location, r.ID})
	}
	shared := []*Deletes{{Files: []DeleteFile{
		writeDeletes(t, 1, append(many, position{b.Location, 0}, position{c.Location, 0})...), writeDeletes(t, 2, position{b.Location, 1}),
	}}}
	a.Shared, a.Sequence, a.Positions = shared, 1, []DeleteFile{writeDeletes(t, 1, position{a.Location, n - 1})}
	b.Shared, b.Sequence = shared, 2
	c.Shared, c.Vector = shared, &Vector{Inline: encodeVector(t, 2), Rows: 1}
	table := fixed{fields: []*Field{field(1, "id", Int64)}, files: []File{c, a, b}}
	want := filtered(idRows(0, n+5), func(r idRow) bool { return !isDeleted(r.ID) && r.ID != n-1 && r.ID != n+1 })
	wantRows(t, table, Options{}, want)
	wantRows(t, table, condition("id", "!=", want[0].ID), want[1:])
}

// The keys of the deletes take more memory than the job has, and most concern no row.
func TestEqualityDeletesBeyondMemory(t *testing.T) {
	type key struct{ Name string }
	type row struct {
		ID   int64
		Name string
	}
	name := func(id int64) string { return fmt.Sprintf("%0200d", id) }
	var rows []row
	var keys []key
	for id := range int64(450_000) {
		if id%5 == 0 {
			rows = append(rows, row{id, name(id)})
		}
		if id%3 > 0 {
			keys = append(keys, key{name(id)})
		}
	}
	f := write(t, rows...)
	f.Shared = []*Deletes{{Keys: []*Field{field(2, "name", String)}, Files: []DeleteFile{writeDeletes(t, 1, keys...)}}}
	got, err := collect[idRow](t, fixed{fields: []*Field{field(1, "id", Int64)}, files: []File{f}}, Options{}, local.Config{MemoryBytes: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	same(t, got, filtered(idRows(0, 450_000), func(r idRow) bool { return r.ID%15 == 0 }))
}

func TestEqualityKeys(t *testing.T) {
	type inner struct{ At *time.Time }
	type row struct {
		ID     int64
		A, B   *string
		Number int32
		Inner  *inner
	}
	type key struct {
		A, B   *string
		Number int64
		Inner  *inner
		Flag   bool
	}
	epoch := &inner{new(time.Unix(0, 0))}
	rows := []row{
		{ID: 0, A: new("x"), B: new("")}, {ID: 1, Number: 5, Inner: epoch}, {ID: 2, Number: 6, Inner: &inner{}},
		{ID: 3, A: new(""), B: new("x")}, {ID: 4, A: new("x")}, {ID: 5, Number: 5}, {ID: 6, Number: 7},
	}
	older, newer := write(t, rows...), write(t, rows...)
	deletes := &Deletes{
		Keys: []*Field{
			field(2, "a", String), field(3, "b", String), field(4, "number", Int64), field(5, "inner", Struct, field(6, "at", Timestamp)),
			withDefault(t, field(7, "flag", Bool), "true"),
		},
		Files: []DeleteFile{
			writeDeletes(t, 3, key{A: new("x"), B: new(""), Flag: true}),
			writeDeletes(t, 2, key{A: new("x"), B: new(""), Flag: true}, key{Number: 5, Inner: epoch, Flag: true}, key{Number: 6, Flag: true}, key{Number: 7}),
		},
	}
	older.Sequence, older.Shared, newer.Sequence, newer.Shared = 1, []*Deletes{deletes}, 2, []*Deletes{deletes}
	table := fixed{fields: []*Field{field(1, "id", Int64)}, files: []File{older, newer}}
	wantRows(t, table, Options{}, slices.Concat(idRows(3, 7), idRows(1, 7)))

	deletes.Files = []DeleteFile{writeDeletes(t, 3, rows...)}
	_, err := collect[idRow](t, table, Options{}, local.Config{})
	faulttest.Want(t, err, fault.Permanent, "lacks a column of their key")
}

func TestRewrittenFile(t *testing.T) {
	table := fixed{fields: []*Field{field(1, "id", Int64)}, files: []File{write(t, idRows(0, 3)...)}}
	table.files[0].Size++
	_, err := collect[idRow](t, table, Options{}, local.Config{})
	faulttest.Want(t, err, fault.Permanent, "AllowMismatch()")
	wantRows(t, table, Options{AllowMismatch: true}, idRows(0, 3))
	table.files[0].Vector = &Vector{Inline: encodeVector(t, 1), Rows: 1}
	_, err = collect[idRow](t, table, Options{AllowMismatch: true}, local.Config{})
	faulttest.Want(t, err, fault.Permanent, "deleted: restore the file")
	table.files[0].Location += "-vacuumed"
	_, err = collect[idRow](t, table, Options{}, local.Config{})
	faulttest.Want(t, err, fault.User, "has ended; the snapshot needs this file")
}

func TestDamagedVector(t *testing.T) {
	f, path, good := write(t, idRows(0, 3)...), filepath.Join(t.TempDir(), "vector"), frame(encodeVector(t, 1))
	flipped := slices.Clone(good)
	flipped[len(good)-6]++
	for want, stored := range map[string][]byte{
		"checksum": flipped, "length": good[:len(good)-1], "2 rows instead of 1": frame(encodeVector(t, 0, 1)),
		"2^32": frame(encodeVector(t, 1<<32)), "magic": frame(good),
	} {
		if err := os.WriteFile(path, stored, 0o600); err != nil {
			t.Fatal(err)
		}
		f.Vector = &Vector{Location: path, Length: int64(len(stored)), Rows: 1}
		_, err := collect[idRow](t, fixed{fields: []*Field{field(1, "id", Int64)}, files: []File{f}}, Options{}, local.Config{})
		faulttest.Want(t, err, fault.Permanent, path, want)
	}
}

// The deletes of many small partitions take a few round trips in all, not some for each.
func TestDeletesInDistantStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := objecttest.NewDistant(t)
		upload := func(location, key string) string {
			content, err := os.ReadFile(strings.TrimPrefix(location, "file:"))
			if err != nil {
				t.Fatal(err)
			}
			store.Add(t, key, content)
			return store.Root + key
		}
		table := fixed{root: store.Root, fields: []*Field{field(1, "id", Int64), withDefault(t, field(2, "day", Int32), "1")}}
		data, vector, keys := write(t, idRows(0, 3)...), frame(encodeVector(t, 0)), []DeleteFile{writeDeletes(t, 1, idRow{1}), writeDeletes(t, 1, idRow{2})}
		store.Add(t, "vectors", slices.Repeat(vector, 32))
		for i := range 32 {
			f, own := data, keys[i%2]
			own.Location = upload(own.Location, fmt.Sprint("keys", i))
			f.Shared = []*Deletes{{Keys: table.fields[:1], Files: []DeleteFile{own}}}
			if f.Location = upload(data.Location, fmt.Sprintf("data%02d", i)); i%2 == 0 {
				f.Vector = &Vector{Location: store.Root + "vectors", Offset: int64(i * len(vector)), Length: int64(len(vector)), Rows: 1}
			} else {
				f.Positions = []DeleteFile{writeDeletes(t, 0, position{f.Location, 0})}
				f.Positions[0].Location = upload(f.Positions[0].Location, fmt.Sprint("positions", i))
			}
			table.files = append(table.files, f)
		}
		type row struct{ ID, Day int }
		store.Cost()
		got, err := collect[row](t, table, Options{}, local.Config{Parallelism: 1})
		if err != nil {
			t.Fatal(err)
		}
		same(t, got, slices.Repeat([]row{{2, 1}, {1, 1}}, 16))
		store.Check(t, "32 files", objecttest.Cost{Requests: 113, RoundTrips: 6, Bytes: 100 << 10})

		table.files[0].Location += "-vacuumed"
		_, err = collect[row](t, table, Options{}, local.Config{})
		faulttest.Want(t, err, fault.User, "data00-vacuumed", "maintenance")
	})
}

func TestLive(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var b bitmap
		b.AddMany(rapid.SliceOf(rapid.Uint32Range(65_500, 65_600)).Draw(t, "deleted"))
		first, n := rapid.Uint32Range(65_490, 65_610).Draw(t, "first"), rapid.Uint32Range(0, 100).Draw(t, "n")
		var want []uint32
		for row := range n {
			if !b.Contains(first + row) {
				want = append(want, row)
			}
		}
		if got := b.Live(nil, int64(first), int(n)); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

func TestNativeVector(t *testing.T) {
	rows := encodeVector(t, 3, 4)[16:]
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		var b bitmap
		header, err := binary.Append(nil, order, []uint32{1681511376, 1, uint32(len(rows))})
		if err == nil {
			err = b.decode(append(header, rows...))
		}
		if err != nil || !slices.Equal(b.ToArray(), []uint32{3, 4}) {
			t.Errorf("%v: got %v, %v", order, b.ToArray(), err)
		}
	}
}

func FuzzVector(f *testing.F) {
	f.Add(encodeVector(f, 1, 2, 70_000))
	f.Fuzz(func(t *testing.T, data []byte) {
		var b bitmap
		const n = 1 << 17
		if b.decode(data) == nil && len(b.Live(nil, 0, n))+int(b.Rank(n-1)) != n {
			t.Error("a row is both live and deleted, or neither")
		}
	})
}
