package agg_test

import (
	"runtime"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

func liveBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// wide is a record that is large, but whose strings are empty.
type wide struct {
	Key   int64
	Name  string
	Cells [60]int64
}

// keeper is an aggregator that keeps its values.
type keeper struct{}

func (keeper) Add(acc *[]wide, v wide)         { *acc = append(*acc, v) }
func (keeper) Merge(acc *[]wide, other []wide) { *acc = append(*acc, other...) }
func (keeper) Finish(acc []wide) []wide        { return acc }

// TestListsAreCounted folds 100 MB into the lists of a few keys, and looks at the heap on both sides of the shuffle.
func TestListsAreCounted(t *testing.T) {
	const rows, keys, memory = 200_000, 200, 64 << 20
	type result = engine.KV[int64, []wide]
	for name, column := range map[string]func(*[]wide, *wide) agg.Column{
		"Top":  func(into *[]wide, w *wide) agg.Column { return agg.Top(into, w, &w.Key, rows/keys) },
		"Fold": func(into *[]wide, w *wide) agg.Column { return agg.Fold(into, w, keeper{}) },
	} {
		before, most := liveBytes(), int64(0)
		in := engine.Map(engine.Repartition(engine.Range(engine.NewJob("test"), 0, rows), 1), func(n int64) wide {
			if n%(rows/5) == rows/5-1 {
				most = max(most, liveBytes()-before)
			}
			return wide{Key: n % keys}
		})
		lists := engine.Summarize(in, func(w *wide, r *result) agg.Columns { return agg.Columns{agg.Key(&r.Key, &w.Key), column(&r.Value, w)} })
		lengths := collect(t, engine.Map(lists, func(r result) int {
			if r.Key == 0 {
				most = max(most, liveBytes()-before)
			}
			return len(r.Value)
		}), local.Config{Parallelism: 1, Partitions: 1, MemoryBytes: memory})
		if len(lengths) != keys || lengths[0] != rows/keys || most > memory {
			t.Errorf("%s: %d lists, the first of %d values, with %d MiB on the heap", name, len(lengths), lengths[0], most>>20)
		}
	}
}

// TestQuantilesOfALargeGroup has more values than the memory of a task holds.
func TestQuantilesOfALargeGroup(t *testing.T) {
	const rows = 2_500_001
	shuffled := engine.Map(engine.Range(engine.NewJob("test"), 0, rows), func(n int64) int64 { return n * 1_000_003 % rows })
	got := collect(t, engine.Summarize(shuffled, func(v *int64, r *[3]float64) agg.Columns {
		return agg.Columns{agg.Quantile(&r[0], v, 1), agg.Median(&r[1], v), agg.Quantile(&r[2], v, 0.25)}
	}), local.Config{Parallelism: 1, MemoryBytes: 64 << 20})
	compare(t, got, [][3]float64{{rows - 1, rows / 2, rows / 4}})
}
