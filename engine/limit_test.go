package engine_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"fletch/engine"
)

func TestLimit(t *testing.T) {
	job := engine.NewJob("test")
	in := engine.Union(engine.Range(job, 0, 300), engine.Range(job, 300, 1000))
	all := collect(t, in)
	for _, n := range []int{0, 1, 256, 300, 301, 1000, 1001} {
		if got := collect(t, engine.Limit(in, n)); !slices.Equal(got, all[:min(n, len(all))]) {
			t.Errorf("the first %d are %v", n, got)
		}
	}
}

func TestLimitStopsReading(t *testing.T) {
	const rows = 10_000_000
	var calls atomic.Int64
	in := engine.Map(engine.Range(engine.NewJob("test"), 0, rows), func(n int64) int64 { calls.Add(1); return n })
	if got := collect(t, engine.Limit(in, 2)); !slices.Equal(got, []int64{0, 1}) || calls.Load() > rows/10 {
		t.Errorf("%v after %d calls", got, calls.Load())
	}
}

// TestLimitBesideAnotherReader checks that a Limit does not end the input of an operator in the same task.
func TestLimitBesideAnotherReader(t *testing.T) {
	in := engine.Range(engine.NewJob("test"), 0, 5000)
	if got := collect(t, engine.Union(engine.Limit(in, 2), engine.Distinct(in))); len(got) != 5002 {
		t.Errorf("%d records", len(got))
	}
}

func TestSkip(t *testing.T) {
	job := engine.NewJob("skip")
	sorted := engine.SortBy(engine.Range(job, 0, 5000), engine.Desc(func(n int64) int64 { return n }))
	all := collect(t, sorted)
	for _, n := range []int{0, 256, 4999, 5001} {
		if got := collect(t, engine.Skip(sorted, n)); !slices.Equal(got, all[min(n, len(all)):]) {
			t.Errorf("after %d records come %d wrong ones", n, len(got))
		}
	}
	if engine.Skip(sorted, -1); job.Err() == nil {
		t.Error("a negative number is accepted")
	}
}
