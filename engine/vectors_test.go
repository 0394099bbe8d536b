package engine_test

import (
	"iter"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

// These tests check that results do not show that records pass between operators in vectors.

func TestBranchesOfUnionAlternate(t *testing.T) {
	const n = 1000
	in := engine.Range(engine.NewJob("test"), 1, n)
	var want []int64
	for i := int64(1); i < n; i++ {
		want = append(want, -i, i)
	}
	got := collect(t, engine.Union(in, engine.Map(in, func(n int64) int64 { return -n })))
	if !slices.Equal(got, want) {
		t.Errorf("got %v..., want %v...", got[:6], want[:6])
	}
}

func TestLimitLeavesCountersWhole(t *testing.T) {
	const n = 10_000
	job := engine.NewJob("test")
	rows := engine.Process(engine.Range(job, 0, n), func(t *engine.Task, n int64, emit func(int64)) error {
		t.Add("rows", 1)
		emit(n)
		return nil
	})
	csvio.Write(engine.MapWith(rows, engine.Limit(rows, 1), func(n, first int64) int64 { return n - first }), location(t).Path)
	report, err := local.Run(t.Context(), job, local.Config{})
	if err != nil || report.Counters["rows"] != n {
		t.Errorf("the counters are %v, want %d rows; %v", report.Counters, n, err)
	}
}

func TestLimitStopsWhatOnlyItReads(t *testing.T) {
	const most = 100_000
	job, made := engine.NewJob("test"), 0
	rows := engine.Range(job, 0, 3)
	endless := engine.FlatMap(rows, func(n int64) iter.Seq[int64] {
		return func(yield func(int64) bool) {
			for made < most && yield(n) {
				made++
			}
		}
	})
	csvio.Write(engine.MapWith(rows, engine.Limit(endless, 1), func(n, first int64) int64 { return n - first }), location(t).Path)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil || made >= most {
		t.Errorf("%d records were made for a limit of 1; %v", made, err)
	}
}

func TestFailureAfterLimitIsNotReached(t *testing.T) {
	parsed := engine.Map(engine.Range(engine.NewJob("test"), 0, 1000), func(n int64) int64 {
		if n == 1 || n == 100 {
			panic("a bad record")
		}
		return n
	})
	got, err := local.CollectWith(t.Context(), engine.Limit(parsed, 3), local.Config{MaxFailedRecords: 1})
	if err != nil || !slices.Equal(got, []int64{0, 2, 3}) {
		t.Errorf("got %v, %v", got, err)
	}
}

// TestResultOfJoinIsNeverQuarantined has a small input, so the join is a lookup. It must fail as it would if both inputs were shuffled.
func TestResultOfJoinIsNeverQuarantined(t *testing.T) {
	job := engine.NewJob("test")
	joined := engine.JoinOn(engine.Range(job, 0, 1000), engine.Range(job, 0, 10), engine.Equal, func(l, _ int64) int64 { return 1 / (l - 5) })
	_, err := local.CollectWith(t.Context(), engine.Count(joined), local.Config{MaxFailedRecords: 1})
	if err == nil || !strings.Contains(err.Error(), "divide by zero") {
		t.Errorf("the error is %v", err)
	}
}
