package optest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

// Batches returns batches of the keys, each with a number as its value.
func Batches[K any](b *testing.B, codec *batch.Codec[batch.KV[K, int64]], keys []K) (records []arrow.Record) {
	builder := codec.NewBuilder(memory.NewGoAllocator())
	for some := range slices.Chunk(keys, 16<<10) {
		rows := make([]batch.KV[K, int64], len(some))
		for i, k := range some {
			rows[i] = batch.KV[K, int64]{Key: k, Value: int64(i)}
		}
		if err := builder.Append(rows); err != nil {
			b.Fatal(err)
		}
		records = append(records, builder.Record())
	}
	return records
}

// ReadBenchmark measures an operator that reads records with the given keys after a shuffle.
type ReadBenchmark[K any] func(b *testing.B, keys []K, ordered bool, shareBytes int64)

// RunReads runs a benchmark with keys of several types, in memory and spilled.
func RunReads(b *testing.B, ofNumbers ReadBenchmark[int64], ofTexts ReadBenchmark[string]) {
	const records = 1 << 20
	rng := rand.New(rand.NewPCG(1, 2))
	distinct, few, texts, urls := make([]int64, records), make([]int64, records), make([]string, records), make([]string, records)
	for i := range distinct {
		distinct[i] = int64(rng.Uint64())
		few[i] = rng.Int64N(records / 8)
		texts[i] = fmt.Sprintf("id%010d", rng.IntN(1<<33))
		urls[i] = fmt.Sprintf("https://example.org/page/%d", rng.IntN(1<<33))
	}
	for _, ordered := range []bool{true, false} {
		b.Run(fmt.Sprintf("distinct/int64/ordered=%v", ordered), func(b *testing.B) { ofNumbers(b, distinct, ordered, 1<<40) })
		b.Run(fmt.Sprintf("distinct/string/ordered=%v", ordered), func(b *testing.B) { ofTexts(b, texts, ordered, 1<<40) })
		b.Run(fmt.Sprintf("distinct/url/ordered=%v", ordered), func(b *testing.B) { ofTexts(b, urls, ordered, 1<<40) })
		b.Run(fmt.Sprintf("spilled/int64/ordered=%v", ordered), func(b *testing.B) { ofNumbers(b, distinct, ordered, 12<<20) })
		b.Run(fmt.Sprintf("eightfold/int64/ordered=%v", ordered), func(b *testing.B) { ofNumbers(b, few, ordered, 1<<40) })
	}
}
