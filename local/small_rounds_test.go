package local_test

import (
	"fmt"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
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

// stateKeys is the number of pairs in a state of about a megabyte.
const stateKeys = 60_000

// numberedPairs reads such a state from a file, because the planner may slice that.
func numberedPairs(t *testing.T, job *engine.Job) engine.Dataset[pair] {
	t.Helper()
	text := []byte("Key,Value\n")
	for n := range stateKeys {
		text = fmt.Appendf(text, "%d,%d\n", n, n)
	}
	path := filepath.Join(t.TempDir(), "pairs.csv")
	if err := os.WriteFile(path, text, 0o666); err != nil {
		t.Fatal(err)
	}
	return csvio.Read[pair](job, path)
}

// isNumbered reports whether pairs have the keys of numberedPairs, in their order.
func isNumbered(pairs []pair) bool {
	for i, p := range pairs {
		if p.Key != int64(i) {
			return false
		}
	}
	return len(pairs) == stateKeys
}

func TestSmallResultOfLoopKeepsItsOrder(t *testing.T) {
	type pairs = engine.Dataset[pair]
	passOn := func(state pairs) pairs { return engine.Map(state, func(p pair) pair { return p }) }
	fixed := local.Config{Parallelism: 2, Partitions: 3}
	for name, c := range map[string]struct {
		before, round func(pairs) pairs
		config        local.Config
	}{
		"aggregated in each round":   {passOn, sumByKey, roundConfigs[1]},
		"aggregated before the loop": {sumByKey, passOn, roundConfigs[1]},
		"never shuffled":             {passOn, passOn, roundConfigs[1]},
		"in few partitions":          {passOn, passOn, fixed},
	} {
		last := engine.Repeat(c.before(numberedPairs(t, engine.NewJob("order"))), 3, c.round)
		if got, err := local.CollectWith(t.Context(), last, c.config); err != nil || !isNumbered(got) {
			t.Errorf("%s: %d records are not sorted by key: %v", name, len(got), err)
		}
	}
}

// TestSortedStateIsShared has a state that one task writes in each round, because the result must be sorted.
func TestSortedStateIsShared(t *testing.T) {
	const rounds, cores = 5, 3
	keepsFirst := func(first, _ int64) int64 { return first }
	last := engine.Repeat(numberedPairs(t, engine.NewJob("shared")), rounds, func(state engine.Dataset[pair]) engine.Dataset[pair] {
		halves := engine.Map(state, func(p pair) pair { return engine.Pair(p.Key%(stateKeys/2), p.Value) })
		return engine.Reduce(halves, keepsFirst)
	})
	got, job, err := local.CollectReport(t.Context(), last, local.Config{Parallelism: cores, MemoryBytes: 1 << 30})
	if err != nil || len(got) != stateKeys/2 {
		t.Fatalf("%d records: %v", len(got), err)
	}
	for i, p := range got {
		if p != engine.Pair(int64(i), int64(i)) {
			t.Fatalf("record %d is %v", i, p)
		}
	}
	if mapping, reducing := job.Stages[1].Attempts, job.Stages[2].Attempts; mapping != rounds*cores || reducing != rounds {
		t.Errorf("the rounds have %v map tasks and %v reduce tasks", mapping, reducing)
	}
}

// TestBroadcastStateIsSorted has a loop whose order only Broadcast can observe.
func TestBroadcastStateIsSorted(t *testing.T) {
	job := engine.NewJob("order")
	check := func(_ int64, state []pair) iter.Seq[pair] {
		if !isNumbered(state) {
			t.Error("the state is not sorted by key")
		}
		return slices.Values(state)
	}
	once := engine.Range(job, 0, 1)
	last := engine.Repeat(sumByKey(numberedPairs(t, job)), 3, func(state engine.Dataset[pair]) engine.Dataset[pair] {
		return sumByKey(engine.Broadcast(once, state, check))
	})
	keys := engine.Distinct(engine.Map(last, func(p pair) int64 { return p.Key % 2 }))
	if _, err := local.CollectWith(t.Context(), keys, roundConfigs[1]); err != nil {
		t.Error(err)
	}
}

func TestRoundsMayChangeConstantBytes(t *testing.T) {
	const points, rounds = 100_000, 4
	job := engine.NewJob("constant")
	blobs := engine.Map(engine.Range(job, 0, points), func(int64) []byte { return []byte{0, 0} })
	raise := func(blob []byte, _ []pair) iter.Seq[pair] {
		blob[0]++
		return slices.Values([]pair{engine.Pair(int64(0), int64(blob[0]))})
	}
	first := engine.FromSlice(job, []pair{{}})
	last := engine.Repeat(first, rounds, func(all engine.Dataset[pair]) engine.Dataset[pair] {
		return sumByKey(engine.Broadcast(blobs, all, raise))
	})
	if got, err := local.CollectWith(t.Context(), last, roundConfigs[1]); err != nil || byNode(got)[0] != points {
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
