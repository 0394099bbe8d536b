package local_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/local"
)

type integers = engine.Dataset[int64]

func itself(i int64) int64 { return i }

func recordsWith[T any](t *testing.T, d engine.Dataset[T], config local.Config) []T {
	t.Helper()
	got, err := local.CollectWith(t.Context(), d, config)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// TestEnumerate compares the numbers with the order that the records have without them.
func TestEnumerate(t *testing.T) {
	const n = 5000
	for name, c := range map[string]struct {
		before func(integers) integers
		stored bool
	}{
		"source":      {func(d integers) integers { return d }, true},
		"distinct":    {func(d integers) integers { return engine.Distinct(d) }, true},
		"union":       {func(d integers) integers { return engine.Union(engine.Repartition(d, 3), d) }, true},
		"nothing":     {func(d integers) integers { return engine.Filter(d, func(int64) bool { return false }) }, true},
		"many tasks":  {func(d integers) integers { return engine.Map(engine.Repartition(d, 1100), itself) }, true},
		"shuffle":     {func(d integers) integers { return engine.Shuffle(d, 1) }, false},
		"sort":        {func(d integers) integers { return engine.SortBy(d, engine.Desc(func(i int64) int64 { return i % 7 })) }, false},
		"repartition": {func(d integers) integers { return engine.Repartition(d, 5) }, false},
	} {
		for _, config := range []local.Config{{Parallelism: 16}, {Partitions: 9}} {
			if name == "many tasks" && config.Partitions > 0 {
				continue
			}
			var calls atomic.Int64
			job := engine.NewJob("enumerate")
			records := c.before(engine.Map(engine.Range(job, 0, n), func(i int64) int64 { calls.Add(1); return i }))
			got := recordsWith(t, engine.Enumerate(records), config)
			if calls.Load() != n {
				t.Errorf("%s: the function was called %d times for %d records", name, calls.Load(), n)
			}
			var want []engine.KV[int64, int64]
			for i, r := range recordsWith(t, engine.Skip(records, 0), config) {
				want = append(want, engine.Pair(int64(i), r))
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s with %d partitions: %d records, other than the %d wanted", name, config.Partitions, len(got), len(want))
			}
			for _, op := range job.Program() {
				if op.Keeps() && !c.stored {
					t.Errorf("%s: the records are stored again", name)
				}
			}
		}
	}
}

// TestEnumerateAndQuarantine fails on one record before the numbering, and on two numbers after it.
func TestEnumerateAndQuarantine(t *testing.T) {
	records := engine.Map(engine.Range(engine.NewJob("gaps"), 0, 7), func(i int64) int64 { return i + 0/(i-1) })
	sums := engine.Map(engine.Enumerate(records), func(r engine.KV[int64, int64]) int64 { return 10*r.Key + r.Value + 0/(r.Key-2)/(r.Key-3) })
	if got, want := recordsWith(t, sums, local.Config{MaxFailedRecords: 3}), []int64{0, 12, 45, 56}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
