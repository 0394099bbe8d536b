package suite

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/bench/contest"
	"fletch/bench/report"
)

func TestScoresBecomeRows(t *testing.T) {
	got := rowsOf("count", 8e6, []contest.Score{
		{Contestant: plain, Wall: time.Second, CPU: 2 * time.Second, PeakBytes: 3e6},
		{Contestant: duckdb, Wall: 4 * time.Second},
	})
	want := []report.Row{
		{Benchmark: "count", Contestant: plain, Seconds: 1, Rate: 8, CoreRate: 4, PeakMB: 3, Speed: map[string]float64{plain: 1, duckdb: 4}},
		{Benchmark: "count", Contestant: duckdb, Peer: true, Seconds: 4, Rate: 2, Speed: map[string]float64{plain: 0.25, duckdb: 1}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestUnknownBenchmarkIsNamed(t *testing.T) {
	_, err := Run(context.Background(), Config{}, []string{"sort", "wordcout"})
	if err == nil || !strings.Contains(err.Error(), `"wordcout"`) || !strings.Contains(err.Error(), "wordcount") {
		t.Errorf("error %v", err)
	}
}

func TestHeadlineNamesAllButTheNetwork(t *testing.T) {
	found, err := find([]string{Headline, "network"})
	if err != nil || !slices.EqualFunc(found, benchmarks, func(a, b benchmark) bool { return a.name == b.name }) {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestSizes(t *testing.T) {
	if got := size(4e9); got != "4 GB" {
		t.Errorf("4e9 is shown as %s", got)
	}
	if got := memorySize(256 << 20); got != "256 MiB" {
		t.Errorf("256 MiB are shown as %s", got)
	}
	if got := memorySize(4 << 30); got != "4 GiB" {
		t.Errorf("4 GiB are shown as %s", got)
	}
	if got := count(20e6) + ", " + count(12_345_678) + ", " + count(999); got != "20 million, 12.3 million, 999" {
		t.Errorf("numbers are shown as %s", got)
	}
}
