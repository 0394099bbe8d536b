package aggregate

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/sys/machine"
)

// BenchmarkCombine sums values by key before the shuffle: with keys that do not repeat, with keys that come eight times, and with
// the words of a text.
func BenchmarkCombine(b *testing.B) {
	const records = 1 << 20
	rng := rand.New(rand.NewPCG(1, 2))
	numbers, strings := make([]int64, records), make([]string, records)
	for i := range numbers {
		numbers[i] = int64(rng.Uint64())
		strings[i] = fmt.Sprintf("id%010d", rng.IntN(1<<33))
	}
	few := make([]int64, records)
	for i := range few {
		few[i] = rng.Int64N(records / 8)
	}
	b.Run("distinct/int64", func(b *testing.B) { benchmarkCombine(b, numbers) })
	b.Run("distinct/string", func(b *testing.B) { benchmarkCombine(b, strings) })
	b.Run("eightfold/int64", func(b *testing.B) { benchmarkCombine(b, few) })
	b.Run("words/string", func(b *testing.B) { benchmarkCombine(b, zipfWords(records, 1_000_000)) })
}

func benchmarkCombine[K any](b *testing.B, keys []K) {
	add := func(acc *int64, v int64, fresh bool) {
		if fresh {
			*acc = v
		} else {
			*acc += v
		}
	}
	x := KeyedFor[K, int64, int64](Fold{Add: Each(add), Merge: Each(add)})
	records := make([]batch.KV[K, int64], len(keys))
	for i, k := range keys {
		records[i] = batch.KV[K, int64]{Key: k, Value: 1}
	}
	optest.OnCoroutine(b, func(t *exec.Task) error {
		before := machine.CPUTime()
		for b.Loop() {
			s := Combine(t, &discardPort{}, 32, x)
			optest.Send(s, records...)
			if err := s.Finish(); err != nil {
				return err
			}
		}
		b.ReportMetric(float64(machine.CPUTime()-before)/float64(b.N*len(keys)), "cpu-ns/record")
		return nil
	})
}

// BenchmarkAggregate sums values by key after the shuffle.
func BenchmarkAggregate(b *testing.B) {
	optest.RunReads(b, benchmarkAggregate[int64], benchmarkAggregate[string])
}

func benchmarkAggregate[K any](b *testing.B, keys []K, ordered bool, shareBytes int64) {
	codec, keyer := optest.NormalisedCodec[K, int64](), optest.KeyerOf[K]()
	add := Each(func(acc *int64, v int64, _ bool) { *acc += v })
	x := KeyedFor[K, int64, int64](Fold{Add: add, Merge: add})
	encoded := make([]string, len(keys))
	for i := range keys {
		encoded[i] = string(keyer.Append(nil, &keys[i]))
	}
	records := optest.Batches(b, codec, encoded)
	optest.OnCoroutineWithin(b, shareBytes, func(t *exec.Task) error {
		before := machine.CPUTime()
		for b.Loop() {
			t.Spill.(*optest.MemorySpill).Close()
			if err := Pull(t, optest.Replay(records), x, ordered, exec.Stream{Consume: func(exec.Vector) bool { return true }}); err != nil {
				return err
			}
		}
		b.ReportMetric(float64(machine.CPUTime()-before)/float64(b.N*len(keys)), "cpu-ns/record")
		return nil
	})
}

// zipfWords draws n words of a Zipf distribution over distinct ones.
func zipfWords(n, distinct int) []string {
	rng := rand.New(rand.NewPCG(1, 2))
	z := rand.NewZipf(rng, 1.1, 1, uint64(distinct-1))
	words := make([]string, n)
	for i := range words {
		words[i] = fmt.Sprintf("w%x", z.Uint64()*2654435761%(1<<32))
	}
	return words
}
