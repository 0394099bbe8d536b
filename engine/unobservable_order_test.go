package engine_test

import (
	"iter"
	"math/rand/v2"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

// TestUnobservableOrder looks at the order in which distinct keys come, by what is made of them.
func TestUnobservableOrder(t *testing.T) {
	type kv = engine.KV[int64, int64]
	values := func(k int64, in iter.Seq[int64]) iter.Seq[kv] {
		return func(yield func(kv) bool) {
			for v := range in {
				if !yield(engine.Pair(k, v)) {
					return
				}
			}
		}
	}
	counted := func(in engine.Dataset[kv]) engine.Dataset[kv] {
		return engine.Map(engine.Count(in), func(n engine.KV[kv, int64]) kv { return n.Key })
	}
	keys := rand.New(rand.NewPCG(1, 1)).Perm(5000)
	for _, c := range []struct {
		name string
		next func(engine.Dataset[kv]) engine.Dataset[kv]
		seen bool
	}{
		{"nothing", func(in engine.Dataset[kv]) engine.Dataset[kv] { return in }, true},
		{"a count", counted, false},
		{"a sum", func(in engine.Dataset[kv]) engine.Dataset[kv] { return byKey(in, agg.Sum) }, false},
		{"groups", func(in engine.Dataset[kv]) engine.Dataset[kv] { return engine.GroupByKey(in, values) }, true},
		{"a sample", func(in engine.Dataset[kv]) engine.Dataset[kv] { return counted(engine.Sample(in, 1, 1)) }, true},
		{"a count and the same", func(in engine.Dataset[kv]) engine.Dataset[kv] { return engine.Distinct(engine.Union(counted(in), in)) }, false},
		{"a count and nothing", func(in engine.Dataset[kv]) engine.Dataset[kv] {
			return engine.Filter(engine.Union(counted(in), in), func(kv) bool { return true })
		}, true},
	} {
		var came []int
		distinct := engine.Distinct(engine.FromSlice(engine.NewJob("order"), keys))
		got, err := local.CollectWith(t.Context(), c.next(engine.Map(distinct, func(k int) kv {
			came = append(came, k)
			return engine.Pair(int64(k), int64(1))
		})), local.Config{Partitions: 1})
		if err != nil {
			t.Fatal(err)
		}
		if len(got)%len(keys) != 0 || len(got) == 0 || len(came) != len(keys) {
			t.Errorf("%s: %d records of %d keys, of which %d came", c.name, len(got), len(keys), len(came))
		}
		if sorted := slices.IsSorted(came); sorted != c.seen {
			t.Errorf("before %s the keys come in order: %t", c.name, sorted)
		}
	}
}
