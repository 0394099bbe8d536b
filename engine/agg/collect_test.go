package agg_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
	"fletch/test/seed"
)

func listAndSet[V any](v *V, r *[2][]V) agg.Columns {
	return agg.Columns{agg.List(&r[0], v), agg.Set(&r[1], v)}
}

func TestListAndSet(t *testing.T) {
	expect(t, []string{"b", "", "c", "b", "a", ""}, listAndSet, "[[[b  c b a ] [ a b c]]]")
	expect(t, []bool{true, false, true}, listAndSet, "[[[true false true] [false true]]]")
	expect(t, []int{}, listAndSet, "[[[] []]]")
	expect(t, []float64{math.NaN(), math.Copysign(0, -1), 0, -1, math.NaN()}, listAndSet, "[[[NaN -0 0 -1 NaN] [-1 -0 NaN]]]")
	expect(t, [][]int8{{1, 2}, {-1}, {1}, {1, 2}}, listAndSet, "[[[[1 2] [-1] [1] [1 2]] [[-1] [1] [1 2]]]]")
	expect(t, []place{{"b", 1}, {"a", 2}, {"b", 1}, {"a", -2}}, listAndSet, "[[[{b 1} {a 2} {b 1} {a -2}] [{a -2} {a 2} {b 1}]]]")
	expect(t, []engine.Optional[int]{engine.Some(2), {}, engine.Some(1), engine.Some(2)},
		func(v *engine.Optional[int], r *[2][]int) agg.Columns { return listAndSet(&v.Value, r) }, "[[[2 1 2] [1 2]]]")
}

// TestLargeCollections has subtotals, whose sets are merged from those of the keys, and enough values to spill.
func TestLargeCollections(t *testing.T) {
	type pair = engine.KV[int, string]
	type result struct {
		Key       engine.Optional[int]
		List, Set []string
	}
	random := seed.Rand(t)
	records, lists := make([]pair, 200_000), map[engine.Optional[int]][]string{}
	for i := range records {
		key := random.IntN(1 + random.IntN(3000))
		records[i] = engine.Pair(key, fmt.Sprint(random.IntN(2+key*10)))
		for _, key := range []engine.Optional[int]{engine.Some(key), {}} {
			lists[key] = append(lists[key], records[i].Value)
		}
	}
	got := collect(t, engine.Summarize(inTasks(records), func(p *pair, r *result) agg.Columns {
		return agg.Columns{agg.Rollup(agg.Key(&r.Key.Value, &p.Key)), agg.List(&r.List, &p.Value), agg.Set(&r.Set, &p.Value)}
	}), local.Config{MemoryBytes: 64 << 20, Partitions: 2})
	if len(got) != len(lists) {
		t.Fatalf("%d results, want %d", len(got), len(lists))
	}
	for _, r := range got {
		if want := lists[r.Key]; !slices.Equal(r.List, want) || !slices.Equal(r.Set, slices.Compact(slices.Sorted(slices.Values(want)))) {
			t.Fatalf("the key %v has a wrong list of %d values, or a wrong set of %d", r.Key, len(r.List), len(r.Set))
		}
	}
}

func TestFoldFunc(t *testing.T) {
	join := func(a, b string) string { return a + b }
	add := func(text string, n int) string { return fmt.Sprint(text, n, ";") }
	expect(t, []int{3, 1, 4, 1, 5, 9}, func(n *int, r *string) agg.Columns {
		return agg.Columns{agg.FoldFunc(r, n, add, join)}
	}, "[3;1;4;1;5;9;]")
}
