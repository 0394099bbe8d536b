package parquet_test

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/test/seed"
)

func holdAll(int64) error { return nil }

// readFooter reads whatever it can.
func readFooter(data []byte) (*parquet.Footer, error) {
	return parquet.ReadFooter(data, 1<<40, func(f *parquet.Footer) []int {
		var all []int
		for i := range f.Columns {
			all = append(all, i)
		}
		return all
	}, holdAll)
}

// footer describes a file with a column in a list.
func footer() []byte {
	root := &parquet.Node{Name: "schema", Column: -1}
	list := &parquet.Node{Name: "list", Column: -1, Repetition: parquet.Repeated}
	list.Children = []*parquet.Node{{Name: "n", Type: parquet.Int32, Logical: parquet.Logical{Kind: parquet.Integer, Bits: 16, Signed: true}}}
	root.Children = []*parquet.Node{list}
	return parquet.AppendFooter(nil, root, []parquet.GroupPages{{Rows: 3, Columns: []parquet.ChunkPages{{
		Codec: parquet.Zstd, Data: parquet.Span{Start: 4, Bytes: 99}, Values: 5, Stats: parquet.Statistics{Min: []byte{1, 0, 0, 0}, Max: []byte{9, 0, 0, 0}, Nulls: 1},
		OffsetIndex: parquet.Span{Start: 103, Bytes: 9}, ColumnIndex: parquet.Span{Start: 112, Bytes: 8},
	}}}}, "test", "")
}

func TestFooter(t *testing.T) {
	data := footer()
	if n, err := parquet.FooterBytes(data[len(data)-parquet.TailBytes:], 1000); err != nil || int(n) != len(data)-parquet.TailBytes {
		t.Fatalf("%d bytes, %v", n, err)
	}
	f, err := readFooter(data[:len(data)-parquet.TailBytes])
	if err != nil {
		t.Fatal(err)
	}
	n := f.Root.Children[0].Children[0]
	if n.MaxDef != 1 || n.MaxRep != 1 || n.String() != "INT32 INT(16)" || f.CreatedBy != "test" || len(f.Groups) != 1 {
		t.Errorf("%+v in %+v", n, f)
	}
	c := f.Groups[0].Columns[0]
	if c.Start != 4 || c.Bytes != 99 || c.Values != 5 || c.Codec != parquet.Zstd || c.OffsetIndex.Start != 103 || c.ColumnIndex.Bytes != 8 || c.Stats.Nulls != 1 || !bytes.Equal(c.Stats.Max, []byte{9, 0, 0, 0}) {
		t.Errorf("%+v", c)
	}
}

// TestHybrid packs numbers with runs in them, and unpacks them.
func TestHybrid(t *testing.T) {
	random := seed.Rand(t)
	for range 500 {
		most := uint8(random.IntN(9))
		levels := make([]uint8, random.IntN(100))
		for i := range levels {
			levels[i] = uint8(random.IntN(int(most) + 1))
			if i > 0 && random.IntN(10) > 0 {
				levels[i] = levels[i-1]
			}
		}
		data := append(parquet.AppendLevels(nil, levels, most), "rest"...)
		got := make([]uint8, len(levels))
		rest, err := parquet.Levels(got, most, parquet.RLE, data, true)
		if err != nil || !slices.Equal(got, levels) || string(rest) != "rest" {
			t.Fatalf("%v became %v, then %q, %v", levels, got, rest, err)
		}
	}
}

func TestBloom(t *testing.T) {
	// One block in which "a" has set its bits, as DuckDB writes it, is in the files of package parquetio. This one has none.
	if filter := make([]byte, 64); parquet.InBloom(filter, []byte("a")) {
		t.Error("an empty filter has a value")
	}
	if filter := bytes.Repeat([]byte{255}, 64); !parquet.InBloom(filter, []byte("a")) {
		t.Error("a full filter lacks a value")
	}
}

func FuzzFooter(f *testing.F) {
	data := footer()
	f.Add(data[:len(data)-parquet.TailBytes])
	f.Fuzz(func(_ *testing.T, data []byte) {
		readFooter(data)
		parquet.ReadPageHeader(data)
		parquet.ReadBloomHeader(data)
		parquet.ReadOffsetIndex(data, &parquet.Chunk{Bytes: 1 << 30}, 1000)
		parquet.ReadColumnIndex(data, 10)
	})
}

func FuzzValues(f *testing.F) {
	f.Add([]byte{128, 1, 4, 5, 2, 2, 0, 0, 0, 0}, uint8(parquet.Int32), uint8(parquet.DeltaBinaryPacked), uint8(5), uint8(4))
	f.Add([]byte{3, 0, 0, 0, 'a', 'b', 'c'}, uint8(parquet.ByteArray), uint8(parquet.PlainEncoding), uint8(1), uint8(0))
	f.Add([]byte{2, 8, 1, 3, 0x88}, uint8(parquet.Int64), uint8(parquet.RLEDictionary), uint8(9), uint8(8))
	f.Add([]byte{128, 1, 4, 2, 0, 0, 0, 0, 0, 128, 1, 4, 2, 2, 0, 0, 0, 0, 'x', 'y'}, uint8(parquet.ByteArray), uint8(parquet.DeltaByteArray), uint8(2), uint8(0))
	f.Fuzz(func(t *testing.T, data []byte, typ, encoding, count, length uint8) {
		n := &parquet.Node{Type: parquet.Type(typ % 8), Length: int32(length%20) + 1}
		dict := flat.NewValues(n.Width())
		dict.Zeros(3)
		d, err := parquet.NewDecoder(n, parquet.Encoding(encoding%10), data, int(count), dict)
		if err != nil {
			return
		}
		out := flat.NewValues(n.Width())
		for left := int(count); left > 0; {
			got, err := d.Decode(out, min(left, 7), math.MaxInt16)
			if err != nil || len(out.Bytes) > math.MaxInt16 {
				return
			}
			if left -= got; got == 0 {
				t.Fatalf("no progress with %d of %d values left", left, count)
			}
		}
		if out.Len() != int(count) {
			t.Errorf("%d values, want %d", out.Len(), count)
		}
	})
}
