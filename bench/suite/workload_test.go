package suite

import (
	"math"
	"slices"
	"testing"
	"time"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// contestOf returns the result of a query, given each contestant's seconds. Its memory peak has as many MB.
func contestOf(query int, names []string, seconds ...int64) result {
	var scores []contest.Score
	for i, name := range names {
		usage := contest.Usage{Wall: time.Duration(seconds[i]) * time.Second, PeakBytes: seconds[i] * 1e6}
		scores = append(scores, contest.Score{Contestant: name, Usage: usage})
	}
	return result{query, rowsOf("query", 0, scores)}
}

func isNear(got, want float64) bool { return math.Abs(got-want) < 1e-9 }

// A ratio covers the queries that both contestants have answered, apart from those outside the mean.
func TestGeometricMeans(t *testing.T) {
	all := results{
		contestOf(1, []string{duckdb, fletch}, 2, 1),
		contestOf(2, []string{duckdb, polars, fletch}, 32, 12, 4),
		contestOf(3, []string{duckdb, polars, fletch}, 1, 1, 100),
	}
	means := database{outsideMean: []int{3}}.means(all)
	if len(means) != 3 || means[2].Contestant != fletch {
		t.Fatalf("%+v", means)
	}
	own := means[2]
	if !isNear(own.Seconds, 2) || own.PeakMB != 4 {
		t.Errorf("%v s and %v MB, want 2 and 4", own.Seconds, own.PeakMB)
	}
	if !isNear(own.Speed[duckdb], 4) || !isNear(own.Speed[polars], 3) {
		t.Errorf("speeds %v, want 4 times DuckDB's and 3 times Polars'", own.Speed)
	}
	if got := all[:2].peakRatio(duckdb); !isNear(got, 0.25) {
		t.Errorf("%v of DuckDB's peak, want 0.25", got)
	}
}

func TestRatiosWithABoundAreTargets(t *testing.T) {
	r := contestOf(1, []string{duckdb, polars, fletch}, 2, 8, 4)
	compare(r.rows, bounds{duckdb: 1.5, base: 1})
	if want := []report.Target{{What: "time of duckdb <= 1.5 times", Value: 2}}; !slices.Equal(r.own().Targets, want) {
		t.Errorf("targets %+v, want %+v", r.own().Targets, want)
	}
	if want := []string{"0.50 times the time of polars"}; !slices.Equal(r.own().Notes, want) {
		t.Errorf("notes %q, want %q", r.own().Notes, want)
	}
}
