package jsonio

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// grouping is a record of the db-benchmark's group-by data.
type grouping struct {
	ID1 string  `fletch:"id1"`
	ID2 string  `fletch:"id2"`
	ID3 string  `fletch:"id3"`
	ID4 int32   `fletch:"id4"`
	ID5 int32   `fletch:"id5"`
	ID6 int32   `fletch:"id6"`
	V1  int32   `fletch:"v1"`
	V2  int32   `fletch:"v2"`
	V3  float64 `fletch:"v3"`
}

func BenchmarkRead(b *testing.B) {
	b.Run("all", benchmarkRead[grouping](""))
	b.Run("3 of 9", benchmarkRead[struct {
		ID3 string  `fletch:"id3"`
		V1  int32   `fletch:"v1"`
		V3  float64 `fletch:"v3"`
	}](""))
	b.Run("array", benchmarkRead[grouping](","))
}

// benchmarkRead measures reading on one core, without reading ahead. between the records, a comma may make the file an array.
func benchmarkRead[T any](comma string) func(b *testing.B) {
	const rows = 1_000_000
	return func(b *testing.B) {
		r := rand.New(rand.NewPCG(1, 2))
		var text strings.Builder
		if comma != "" {
			text.WriteByte('[')
		}
		for i := range rows {
			if i > 0 {
				text.WriteString(comma)
			}
			fmt.Fprintf(&text, `{"id1":"id%03d","id2":"id%03d","id3":"id%010d","id4":%d,"id5":%d,"id6":%d,"v1":%d,"v2":%d,"v3":%.6f}`+"\n",
				r.IntN(100)+1, r.IntN(100)+1, r.IntN(rows/100)+1, r.IntN(100)+1, r.IntN(100)+1, r.IntN(rows/100)+1, r.IntN(5)+1, r.IntN(15)+1, r.Float64()*100)
		}
		if comma != "" {
			text.WriteByte(']')
		}
		path := filepath.Join(b.TempDir(), "groupings.jsonl")
		if err := os.WriteFile(path, []byte(text.String()), 0o666); err != nil {
			b.Fatal(err)
		}
		in := plan.FileRange{Path: path, Length: int64(text.Len()), Size: int64(text.Len())}
		codec, err := batch.CodecOf[T]()
		if err != nil {
			b.Fatal(err)
		}
		b.SetBytes(in.Size)
		b.ReportAllocs()
		for b.Loop() {
			r := newReader([]plan.FileRange{in}, codec.Schema(), false, &newTest().settings)
			n := int64(0)
			for {
				rec, err := r.Next()
				if err == io.EOF {
					break
				}
				if err != nil {
					b.Fatal(err)
				}
				n += rec.NumRows()
				rec.Release()
			}
			if n != rows {
				b.Fatal(n, " rows")
			}
			if err := r.Close(); err != nil {
				b.Fatal(err)
			}
		}
	}
}
