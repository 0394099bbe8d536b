package csvio

import (
	"io"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

// BenchmarkWriteSums writes rows as the db-benchmark's queries give them.
func BenchmarkWriteSums(b *testing.B) {
	type sums struct {
		ID1 string  `fletch:"id1"`
		ID3 string  `fletch:"id3"`
		ID6 int32   `fletch:"id6"`
		V1  int64   `fletch:"v1"`
		V3  float64 `fletch:"v3"`
	}
	codec, err := batch.CodecOf[sums]()
	if err != nil {
		b.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	builder := codec.NewBuilder(memory.DefaultAllocator)
	records := make([]sums, 4096)
	for i := range records {
		records[i] = sums{"id042", "id0000012345", r.Int32N(100_000), r.Int64N(1_000_000), float64(r.IntN(100_000_000)) / 1e6}
	}
	if err := builder.Append(records); err != nil {
		b.Fatal(err)
	}
	rec := builder.Record()
	defer rec.Release()
	w, err := newWriter(rec.Schema(), commas, io.Discard)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if err := w.Write(rec); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(records)), "ns/row")
}
