package join

import (
	"math/rand/v2"
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/sys/machine"
)

// BenchmarkJoin joins records with keys that do not repeat, with keys that repeat on the left or on both sides, and with a few keys
// that make most of the pairs.
func BenchmarkJoin(b *testing.B) {
	const records = 1 << 20
	rng := rand.New(rand.NewPCG(1, 2))
	distinct := make([]int64, records)
	for i := range distinct {
		distinct[i] = int64(i)
	}
	shuffled := func(keys []int64) []int64 {
		out := make([]int64, len(keys))
		for i, j := range rng.Perm(len(keys)) {
			out[i] = keys[j]
		}
		return out
	}
	drawn := func(n int, draw func() uint64) []int64 {
		out := make([]int64, n)
		for i := range out {
			out[i] = int64(draw())
		}
		return out
	}
	few := func() uint64 { return rng.Uint64N(records / 8) }
	tenth := func() uint64 { return rng.Uint64N(records / 32) }
	skewed := rand.NewZipf(rng, 1.3, 20, records).Uint64
	b.Run("distinct", func(b *testing.B) { benchmarkJoin(b, shuffled(distinct), shuffled(distinct)) })
	b.Run("lookup", func(b *testing.B) { benchmarkJoin(b, drawn(records, few), shuffled(distinct[:records/8])) })
	b.Run("eightfold", func(b *testing.B) { benchmarkJoin(b, drawn(records/4, tenth), drawn(records/4, tenth)) })
	b.Run("skewed", func(b *testing.B) { benchmarkJoin(b, drawn(records/32, skewed), drawn(records/32, skewed)) })
}

func benchmarkJoin(b *testing.B, left, right []int64) {
	codec, err := batch.CodecOf[batch.KV[int64, int64]]()
	if err != nil {
		b.Fatal(err)
	}
	lefts, rights := optest.Batches(b, codec, left), optest.Batches(b, codec, right)
	optest.OnCoroutine(b, func(t *exec.Task) error {
		pairs, sum := 0, int64(0)
		j := JoinOf[int64, int64]{Codec: codec, Pair: func(_, v, w *int64) bool { pairs++; sum += *v ^ *w; return true }}
		before := machine.CPUTime()
		for b.Loop() {
			if err := j.Run(t, optest.Replay(lefts), optest.Replay(rights)); err != nil {
				return err
			}
		}
		b.ReportMetric(float64(machine.CPUTime()-before)/float64(pairs), "cpu-ns/pair")
		return nil
	})
}
