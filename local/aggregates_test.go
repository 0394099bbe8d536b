package local_test

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/local"
)

type pairCount = engine.KV[[2]int64, int64]

func countedPairs(job *engine.Job, options ...engine.Option) engine.Dataset[pairCount] {
	return engine.Count(engine.Map(engine.Range(job, 0, 5000), func(i int64) [2]int64 { return [2]int64{i % 2000, 7} }), options...)
}

// Keys are shortened, and so come in another order, unless something relies on their places.
func TestPlacementIsPinned(t *testing.T) {
	order := func(config local.Config, then func(engine.Dataset[pairCount]) engine.Dataset[pairCount]) []pairCount {
		got, err := local.CollectWith(t.Context(), then(countedPairs(engine.NewJob("pairs"), engine.Unordered())), config)
		if err != nil || len(got) != 2000 {
			t.Fatal(len(got), err)
		}
		return got
	}
	type counts = engine.Dataset[pairCount]
	itself := func(d counts) counts { return d }
	pinned := order(local.Config{Partitions: 1}, itself)
	if slices.Equal(pinned, order(local.Config{}, itself)) {
		t.Error("keys are shortened always or never")
	}
	if !slices.Equal(pinned, order(local.Config{}, func(d counts) counts { return engine.Sample(d, 1, 0) })) {
		t.Error("a sample gets other places")
	}
	if !slices.Equal(pinned, order(local.Config{Checkpoints: t.TempDir()}, func(d counts) counts { return engine.Checkpoint(d, "counts", "") })) {
		t.Error("a checkpoint gets other places")
	}
}

// A task that reads many partitions writes the first n of them all, and keeps the same ties as a stable sort.
func TestTopNSpansRuns(t *testing.T) {
	config, most := local.Config{Partitions: 64, Parallelism: 1}, engine.Desc(func(c pairCount) int64 { return c.Value })
	all, err := local.CollectWith(t.Context(), countedPairs(engine.NewJob("all")), config)
	slices.SortStableFunc(all, func(a, b pairCount) int { return cmp.Compare(b.Value, a.Value) })
	first, err2 := local.CollectWith(t.Context(), engine.TopN(countedPairs(engine.NewJob("first")), 40, most), config)
	if err != nil || err2 != nil || !slices.Equal(first, all[:40]) {
		t.Fatal(first, err, err2)
	}
	job := engine.NewJob("written")
	csvio.Write(engine.TopN(countedPairs(job), 5, most), t.TempDir()+"/out")
	summary, err := local.Run(t.Context(), job, config)
	if err != nil {
		t.Fatal(err)
	}
	if rows := summary.Stages[1].Metrics.RowsOut; rows > 5*8 {
		t.Errorf("%d rows were written for the first 5", rows)
	}
}

// The rest of a group is skipped a vector at a time, wherever it ends.
func TestGroupSortedStopsEarly(t *testing.T) {
	numbers := engine.KeyBy(engine.Range(engine.NewJob("roots"), 0, 200*200), func(i int64) int64 { return int64(math.Sqrt(float64(i))) / 4 })
	got, err := local.Collect(t.Context(), engine.GroupSorted(numbers, func(_ int64, values iter.Seq[int64]) iter.Seq[int64] {
		return func(yield func(int64) bool) { values(func(least int64) bool { yield(least); return false }) }
	}, engine.Asc(func(i int64) int64 { return i })))
	var want []int64
	for key := range int64(50) {
		want = append(want, 16*key*key)
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Error(got, err)
	}
}

func TestQuantilesHaveTheirOwnConditions(t *testing.T) {
	type medians struct{ Low, All, High float64 }
	got, err := local.Collect(t.Context(), engine.Summarize(engine.Range(engine.NewJob("medians"), 0, 101), func(n *int64, m *medians) agg.Columns {
		return agg.Columns{
			agg.If(n, func(n int64) bool { return n <= 10 }, agg.Median(&m.Low, n)),
			agg.Median(&m.All, n),
			agg.If(n, func(n int64) bool { return n >= 90 }, agg.Median(&m.High, n)),
		}
	}))
	if want := []medians{{5, 50, 95}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
}
