package exec

import (
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/batch"
)

// aggregateAll aggregates records whose values are accumulators, and stops after the given number of keys.
func aggregateAll[K, A any](t *Task, fold Fold, records []batch.KV[K, A], d drawn, stop int) (out []batch.KV[K, A], err error) {
	codec, keyer := normalisedCodec[K, A](), keyerOf[K]()
	src := &recordsSource[batch.KV[string, A]]{arriving(t), codec, normalised(keyer, records), d.step}
	keep := Consuming(func(kv batch.KV[K, A]) bool {
		out = append(out, kv)
		return len(out) < stop
	})
	err = Aggregate(t, src, KeyedFor[K, string, A](fold), d.ordered, keep)
	return out, err
}

// TestAggregateSpills compares with a map. The order of unordered keys must be that of an aggregation in memory.
func TestAggregateSpills(t *testing.T) {
	spilled, unordered := 0, 0
	t.Run(numbers.name, func(t *testing.T) { aggregates[int64, sizes](t, numbers, longest, 700<<10, &spilled, &unordered) })
	t.Run(texts.name, func(t *testing.T) { aggregates[string, string](t, texts, concat, 1<<20, &spilled, &unordered) })
	t.Run(places.name, func(t *testing.T) { aggregates[place, sizes](t, places, longest, 800<<10, &spilled, &unordered) })
	if spilled == 0 || unordered == 0 {
		t.Errorf("%d runs were spilled with ordered keys, %d with unordered keys", spilled, unordered)
	}
}

// aggregates adds the number of spilled runs to spilled if keys are ordered, otherwise to unordered.
func aggregates[K, A comparable](t *testing.T, keys keysOf[K], fold Fold, least int64, spilled, unordered *int) {
	checkFraction(t, 8, func() bool { return *spilled > 0 && *unordered > 0 }, func(rt *rapid.T) {
		d := draw(rt, least)
		d.distinct = max(d.distinct, d.records/1000) // so that an accumulator fits into a share
		records := pairsOf(d.rng, keys, d.records, d.distinct)
		in := make([]batch.KV[K, A], len(records))
		for i, kv := range records {
			in[i].Key = kv.Key
			fold.Add.one(unsafe.Pointer(&in[i].Value), unsafe.Pointer(&kv.Value), true)
		}
		var want []batch.KV[K, A]
		for _, g := range grouped(keyerOf[K](), records) {
			var acc A
			for i, v := range g.Value {
				fold.Add.one(unsafe.Pointer(&acc), unsafe.Pointer(&v), i == 0)
			}
			want = append(want, batch.KV[K, A]{Key: g.Key, Value: acc})
		}
		if !d.ordered {
			err := attemptOf(t, &MemorySpill{}, 1<<40, new(int), func(task *Task) (err error) {
				inMemory, err := aggregateAll(task, fold, in, d, 1<<40)
				slices.SortFunc(want, byPosition(inMemory))
				return err
			})
			if err != nil {
				rt.Fatal(err)
			}
		}
		stop := rapid.SampledFrom([]int{1 << 40, 1, 300}).Draw(rt, "stop")
		runs := 0
		err := attemptOf(t, &MemorySpill{}, d.share, &runs, func(task *Task) error {
			got, err := aggregateAll(task, fold, in, d, stop)
			if err == nil && !slices.Equal(got, want[:min(len(want), stop)]) {
				rt.Errorf("%d keys, want %d; or the accumulators or the order differ", len(got), len(want))
			}
			return err
		})
		if err != nil {
			rt.Fatal(err)
		}
		if d.ordered {
			*spilled += runs
		} else {
			*unordered += runs
		}
	})
}
