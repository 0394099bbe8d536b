package gather_test

import (
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/gather"
)

// benchmarkPieces measures a function of the pieces of a batch, whose rows are a word of about 10 bytes and a count.
func benchmarkPieces(b *testing.B, run func(*testing.B, *arrow.Schema, *gather.Source, []gather.Piece)) {
	const rows = 1 << 16
	words, counts := array.NewStringBuilder(memory.DefaultAllocator), array.NewInt64Builder(memory.DefaultAllocator)
	for i := range rows {
		words.Append(fmt.Sprintf("word %d", i*7919%100_000))
		counts.Append(int64(i))
	}
	rec := recordOf(words.NewArray(), counts.NewArray())
	for _, partitions := range []int{1, 32, 1000} {
		b.Run(fmt.Sprint(partitions), func(b *testing.B) {
			parts := make([]uint32, rows)
			for i := range parts {
				parts[i] = uint32(i) * 2654435761 >> 16 % uint32(partitions)
			}
			src, pieces := pack(b, rec, parts, partitions)
			b.ReportAllocs()
			b.SetBytes(src.Bytes())
			run(b, rec.Schema(), src, pieces)
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*rows), "ns/row")
		})
	}
}

func BenchmarkPack(b *testing.B) {
	benchmarkPieces(b, func(b *testing.B, _ *arrow.Schema, src *gather.Source, pieces []gather.Piece) {
		for b.Loop() {
			for i, p := range pieces {
				pieces[i] = gather.Piece{Rows: p.Rows, To: p.To[:0]}
			}
			src.Measure(pieces)
			src.Pack(pieces)
		}
	})
}

// BenchmarkUnpack joins small pieces, as the reader of a shuffle does.
func BenchmarkUnpack(b *testing.B) {
	benchmarkPieces(b, func(b *testing.B, schema *arrow.Schema, _ *gather.Source, pieces []gather.Piece) {
		u := gather.NewUnpacker(schema, 1<<30)
		for b.Loop() {
			for _, p := range pieces {
				if err := u.Add(p.To, len(p.Rows)); err != nil {
					b.Fatal(err)
				}
				if u.Rows() >= 4096 {
					u.Take().Release()
				}
			}
		}
	})
}
