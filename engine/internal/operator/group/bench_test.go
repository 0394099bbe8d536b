package group

import (
	"iter"
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/sys/machine"
)

// BenchmarkGroup groups values by key after the shuffle.
func BenchmarkGroup(b *testing.B) { optest.RunReads(b, benchmarkGroup[int64], benchmarkGroup[string]) }

func benchmarkGroup[K any](b *testing.B, keys []K, ordered bool, shareBytes int64) {
	codec, err := batch.CodecOf[batch.KV[K, int64]]()
	if err != nil {
		b.Fatal(err)
	}
	records := optest.Batches(b, codec, keys)
	optest.OnCoroutineWithin(b, shareBytes, func(t *exec.Task) error {
		sum, before := int64(0), machine.CPUTime()
		for b.Loop() {
			t.Spill.(*optest.MemorySpill).Close()
			err := GroupOf(t, optest.Replay(records), codec, ordered, func(_ K, values iter.Seq[int64]) {
				for v := range values {
					sum += v
				}
			})
			if err != nil {
				return err
			}
		}
		b.ReportMetric(float64(machine.CPUTime()-before)/float64(b.N*len(keys)), "cpu-ns/record")
		return nil
	})
}
