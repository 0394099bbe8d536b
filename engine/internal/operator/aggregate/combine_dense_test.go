package aggregate

import (
	"maps"
	"math"
	"slices"
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/test/seed"
)

// trace is an accumulator that shows the order of its values.
type trace struct{ First, Last, Count int64 }

var tracing = Fold{Add: Each(func(acc *trace, v int64, fresh bool) {
	if fresh {
		acc.First = v
	}
	acc.Last, acc.Count = v, acc.Count+1
})}

// checkDense combines records with some keys, and reports whether an array was used.
func checkDense[K int32 | uint32 | int64](t *testing.T, share int64, key func(i int64) K) (dense bool) {
	t.Helper()
	keyer, want, got := optest.KeyerOf[K](), map[string]trace{}, map[string]trace{}
	merge := func(into map[string]trace, key string, next trace) {
		if have, ok := into[key]; ok {
			next.First, next.Count = have.First, have.Count+next.Count
		}
		into[key] = next
	}
	var records []batch.KV[K, int64]
	for i := range int64(100_000) {
		records = append(records, batch.KV[K, int64]{Key: key(i), Value: i})
		merge(want, string(keyer.Append(nil, &records[i].Key)), trace{i, i, 1})
	}
	port := &optest.Collecting[batch.KV[string, trace]]{Codec: optest.NormalisedCodec[K, trace]()}
	optest.OnCoroutineWithin(t, share, func(task *exec.Task) error {
		c := newCombiner(task, port, 7, KeyedFor[K, int64, trace](tracing))
		s := c.stream()
		for some := range slices.Chunk(records, 200) {
			optest.Send(s, some...)
			dense = dense || c.dense.used != nil
			if some[0].Value == 80_000 { // another operator needs the memory
				task.EmptyLargest(nil)
			}
		}
		return s.Finish()
	})
	for i, kv := range port.Rows {
		if merge(got, kv.Key, kv.Value); port.Parts[i] != batch.Partition(batch.HashBytes([]byte(kv.Key)), 7) {
			t.Fatalf("key %q is in partition %d", kv.Key, port.Parts[i])
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("wrong accumulators: %d keys, want %d", len(got), len(want))
	}
	return dense
}

func TestDenseKeys(t *testing.T) {
	const ample, keys = 1 << 30, 30_000
	r := seed.Rand(t)
	for name, asExpected := range map[string]bool{
		"signed":     checkDense(t, ample, func(int64) int32 { return r.Int32N(keys) - keys/2 }),
		"unsigned":   checkDense(t, ample, func(int64) uint32 { return math.MaxUint32 - r.Uint32N(keys) }),
		"lowest":     checkDense(t, ample, func(i int64) int64 { return math.MinInt64 + r.Int64N(keys+i) }),
		"highest":    checkDense(t, ample, func(i int64) int64 { return math.MaxInt64 - r.Int64N(keys+i) }),
		"drifting":   checkDense(t, ample, func(i int64) int64 { return i + r.Int64N(keys) }),
		"jumping":    checkDense(t, ample, func(i int64) int64 { return i/25_001%2<<40 + r.Int64N(keys) }),
		"sparse":     !checkDense(t, ample, func(int64) int64 { return r.Int64N(keys) << 20 }),
		"increasing": !checkDense(t, ample, func(i int64) int64 { return i }),
		"no memory":  !checkDense(t, 1<<20, func(int64) int64 { return r.Int64N(keys) }),
	} {
		if !asExpected {
			t.Errorf("%s: the wrong one of array and table was used", name)
		}
	}
}
