package gather_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/internal/base/data/gather"
)

// pack returns a piece for each partition, in memory that is not zero and has exactly the measured size.
func pack(t rapid.TB, rec arrow.Record, parts []uint32, partitions int) (*gather.Source, []gather.Piece) {
	src, selection := gather.NewSource(rec.Schema()), new(gather.Selection)
	if err := cmp.Or(src.Reset(rec), selection.Group(parts, partitions)); err != nil {
		t.Fatal(err)
	}
	pieces := make([]gather.Piece, partitions)
	for i := range pieces {
		pieces[i].Rows = selection.Rows(i)
	}
	src.Measure(pieces)
	for i, p := range pieces {
		pieces[i].To = slices.Repeat([]byte{0xa5}, p.Bytes)[:0:p.Bytes]
	}
	src.Pack(pieces)
	for _, p := range pieces {
		if len(p.To) != p.Bytes {
			t.Fatalf("%d bytes are packed, %d were measured", len(p.To), p.Bytes)
		}
	}
	return src, pieces
}

func recordOf(columns ...arrow.Array) arrow.Record {
	var fields []arrow.Field
	for i, c := range columns {
		fields = append(fields, arrow.Field{Name: fmt.Sprint("c", i), Type: c.DataType(), Nullable: true})
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), columns, int64(columns[0].Len()))
}

// Unpacking the pieces of several records gives what a Builder collects of the same rows, with the same size.
func TestUnpackingRestoresRows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		fields := append([]arrow.Field{{Name: "key", Type: drawType(t, 0), Nullable: true}}, drawFields(t, 2)...)
		schema := arrow.NewSchema(append(fields, fields[0]), nil)
		want, err := gather.NewBuilder(schema)
		if err != nil {
			t.Fatal(err)
		}
		u, rowBytes := gather.NewUnpacker(schema, 1<<20), 0
		for range rapid.IntRange(1, 3).Draw(t, "records") {
			n := rapid.IntRange(0, 40).Draw(t, "rows")
			columns := slices.Clone(drawRecord(t, memory.DefaultAllocator, schema, n).Columns())
			if rapid.Bool().Draw(t, "the key is repeated") {
				columns[len(fields)] = columns[0]
			}
			parts := rapid.SliceOfN(rapid.Uint32Range(0, 1), n, n).Draw(t, "parts")
			src, pieces := pack(t, array.NewRecord(schema, columns, int64(n)), parts, 2)
			for _, p := range pieces[rapid.IntRange(0, 1).Draw(t, "first piece"):] {
				checkDamaged(t, schema, u, p)
				if err := u.Add(p.To, len(p.Rows)); err != nil {
					t.Fatal(err)
				}
				want.Append(src, p.Rows)
				rowBytes += p.RowBytes
			}
		}
		if got := u.Take(); !array.RecordEqual(got, want.Record()) || int64(rowBytes) != want.RowBytes() {
			t.Fatalf("got %v of %d bytes, want %v of %d", got, rowBytes, want.Record(), want.RowBytes())
		}
	})
}

// checkDamaged checks that u refuses a truncated piece, and that a changed one is refused or can be read.
func checkDamaged(t *rapid.T, schema *arrow.Schema, u *gather.Unpacker, p gather.Piece) {
	at := rapid.IntRange(0, p.Bytes-1).Draw(t, "damaged byte")
	if u.Add(p.To[:at], len(p.Rows)) == nil {
		t.Fatalf("%d of %d bytes are accepted", at, p.Bytes)
	}
	damaged := slices.Clone(p.To)
	damaged[at] ^= 1 << rapid.IntRange(0, 7).Draw(t, "damaged bit")
	if other := gather.NewUnpacker(schema, 1<<20); other.Add(damaged, len(p.Rows)) == nil {
		if rec := other.Take(); int(rec.NumRows()) != len(p.Rows) || fmt.Sprint(rec.Columns()) == "" {
			t.Fatalf("%d rows, want %d", rec.NumRows(), len(p.Rows))
		}
	}
}

// checkPackedSize packs a column twice, as a key and a field, and compares the bytes for each row.
func checkPackedSize(t *testing.T, column arrow.Array, want int) {
	t.Helper()
	rec, rows := recordOf(column, column), column.Len()
	_, pieces := pack(t, rec, make([]uint32, rows), 1)
	u := gather.NewUnpacker(rec.Schema(), 1<<20)
	if err := u.Add(pieces[0].To, rows); err != nil || !array.RecordEqual(u.Take(), rec) {
		t.Fatalf("a column of %v has changed: %v", column.DataType(), err)
	}
	if got := pieces[0].Bytes / rows; got != want {
		t.Errorf("a row of %v takes %d bytes, want %d", column.DataType(), got, want)
	}
	if gather.NewUnpacker(rec.Schema(), rows).Add(pieces[0].To, rows) == nil {
		t.Error("the limit does not apply to the unpacked size")
	}
}

// Two single rows decide the window: any one, and the last one, which does not fill a pair of words.
func TestOnlyBytesThatDifferArePacked(t *testing.T) {
	const rows = 1101
	random := rand.New(rand.NewPCG(1, 2))
	for width, typ := range map[int]arrow.DataType{
		1: arrow.PrimitiveTypes.Int8, 2: arrow.PrimitiveTypes.Int16, 4: arrow.PrimitiveTypes.Int32,
		8: arrow.PrimitiveTypes.Int64, 16: &arrow.Decimal128Type{Precision: 38},
	} {
		check := func(want int, changed ...int) {
			values := slices.Repeat([]byte("0123456789abcdef")[:width], rows)
			for _, at := range changed {
				values[at]++
			}
			buffers := []*memory.Buffer{nil, memory.NewBufferBytes(values)}
			checkPackedSize(t, array.MakeFromData(array.NewData(typ, rows, buffers, nil, 0, 0)), want)
		}
		check(0)
		for lo := range width {
			for hi, want := lo, 1; hi < width; hi++ {
				if hi-lo == want {
					want *= 2
				}
				check(want, random.IntN(rows)*width+lo, (rows-1)*width+hi)
			}
		}
	}
}

func TestShortStringsHaveAByteForTheirLength(t *testing.T) {
	for length, want := range map[int]int{0: 1, 32: 33, 255: 256, 256: 260} {
		b := array.NewStringBuilder(memory.DefaultAllocator)
		b.AppendValues(slices.Repeat([]string{strings.Repeat("x", length)}, 100), nil)
		checkPackedSize(t, b.NewArray(), want)
	}
}
