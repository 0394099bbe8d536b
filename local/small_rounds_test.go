package local_test

import (
	"iter"
	"maps"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/local"
	"fletch/test/seed"
)

// mixing is a loop of a few hundred kilobytes whose fold depends on the order of its values.
func mixing(nodes, salt int64, fold func(a, b int64) int64) engine.Dataset[pair] {
	job := engine.NewJob("mixing")
	first := engine.Map(engine.Range(job, 0, nodes), func(n int64) pair { return engine.Pair(n, n) })
	send := func(p pair) iter.Seq[pair] {
		return slices.Values([]pair{p, engine.Pair(p.Key*salt%nodes, p.Value/2)})
	}
	return engine.Repeat(first, 4, func(state engine.Dataset[pair]) engine.Dataset[pair] {
		return engine.Reduce(engine.FlatMap(state, send), fold)
	})
}

var roundConfigs = []local.Config{
	{Parallelism: 1, MemoryBytes: 64 << 20},
	{Parallelism: 2, MemoryBytes: 2 << 30},
	{Parallelism: 5, MemoryBytes: 256 << 20},
}

// TestSmallRoundsAreDividedAlike checks that neither the values nor their order depend on the cores or the memory.
func TestSmallRoundsAreDividedAlike(t *testing.T) {
	r := seed.Rand(t)
	nodes, salt := 10_000+r.Int64N(40_000), 2+r.Int64N(1000)
	var want []pair
	for _, config := range roundConfigs {
		lasts := mixing(nodes, salt, func(_, last int64) int64 { return last })
		got, err := local.CollectWith(t.Context(), lasts, config)
		if want == nil {
			want = got
		}
		if err != nil || len(byNode(got)) != int(nodes) || !slices.Equal(got, want) {
			t.Errorf("%+v: %d other records: %v", config, len(got), err)
		}
	}
}

func TestTinyStateStaysSorted(t *testing.T) {
	got, err := local.CollectWith(t.Context(), mixing(500, 7, func(a, b int64) int64 { return a + b }), roundConfigs[1])
	if err != nil || len(got) != 500 || !slices.IsSortedFunc(got, func(a, b pair) int { return int(a.Key - b.Key) }) {
		t.Errorf("%v: %v", got, err)
	}
}

// TestRoundsMayChangeConstantRecords has a function that changes the lists of an input whose batches are kept.
func TestRoundsMayChangeConstantRecords(t *testing.T) {
	const points, rounds = 100_000, 4
	for _, config := range roundConfigs {
		job := engine.NewJob("constant")
		lists := engine.Map(engine.Range(job, 0, points), func(n int64) []int64 { return []int64{n, 1, 1, 1} })
		add := func(list []int64, totals []pair) iter.Seq[pair] {
			list[1] += totals[0].Value % 7
			return slices.Values([]pair{engine.Pair(int64(0), list[1])})
		}
		round := func(totals engine.Dataset[pair]) engine.Dataset[pair] {
			return sumByKey(engine.Broadcast(lists, totals, add))
		}
		last := engine.Repeat(engine.FromSlice(job, []pair{{Value: 3}}), rounds, round)
		got, err := local.CollectWith(t.Context(), last, config)
		total := int64(3)
		for range rounds {
			total = points * (1 + total%7)
		}
		if err != nil || !maps.Equal(byNode(got), map[int64]int64{0: total}) {
			t.Errorf("%+v: %v, want %d: %v", config, got, total, err)
		}
	}
}
