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
		{Contestant: limit, Wall: time.Second, CPU: 2 * time.Second, PeakBytes: 3e6},
		{Contestant: duckdb, Wall: 4 * time.Second},
	})
	want := []report.Row{
		{Benchmark: "count", Contestant: limit, Seconds: 1, Rate: 8, CoreRate: 4, PeakMB: 3, Speed: map[string]float64{limit: 1, duckdb: 4}},
		{Benchmark: "count", Contestant: duckdb, Peer: true, Seconds: 4, Rate: 2, Speed: map[string]float64{limit: 0.25, duckdb: 1}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestUnknownBenchmarkIsNamed(t *testing.T) {
	_, err := Run(context.Background(), Config{}, []string{"micro", "wordcout"})
	if err == nil || !strings.Contains(err.Error(), `"wordcout"`) || !strings.Contains(err.Error(), "wordcount") {
		t.Errorf("error %v", err)
	}
}

func TestDefaultBenchmarksExist(t *testing.T) {
	for _, name := range Default {
		if _, ok := benchmarks[name]; !ok {
			t.Errorf("there is no benchmark %q", name)
		}
	}
}

const goTestOutput = `goos: linux
BenchmarkYield-2        	10213534	       120.5 ns/op	       0 B/op
BenchmarkYield-2        	10213534	       118.5 ns/op	       0 B/op
BenchmarkYield-2        	10213534	       170.5 ns/op	       0 B/op
BenchmarkYieldAmong/100-2	 3000000	       400.0 ns/op
BenchmarkParked/100-way-2	       1	      9000 ns/op	      2900 bytes/coroutine
PASS
`

func TestMicroBenchmarksAreParsed(t *testing.T) {
	tests := []struct {
		micro microBenchmark
		want  report.Row
	}{
		{
			microBenchmark{pkg: "./c", name: "BenchmarkYield", metric: "ns/op", bound: 120},
			report.Row{Benchmark: "./c Yield", Seconds: 120.5e-9, Targets: []report.Target{{What: "ns per op <= 120", Value: 120.5, Met: false}}},
		},
		{
			microBenchmark{pkg: "./c", name: "BenchmarkParked/100-way", metric: "bytes/coroutine", bound: 4096},
			report.Row{Benchmark: "./c Parked/100-way", Bytes: 2900, Targets: []report.Target{{What: "bytes per coroutine <= 4096", Value: 2900, Met: true}}},
		},
		{
			microBenchmark{pkg: "./c", name: "BenchmarkYieldAmong/100", metric: "ns/op", against: "BenchmarkYield", bound: 3},
			report.Row{Benchmark: "./c YieldAmong/100", Seconds: 400e-9, Targets: []report.Target{{What: "times Yield <= 3", Value: 400 / 120.5, Met: false}}},
		},
	}
	for _, test := range tests {
		got, err := test.micro.row(goTestOutput)
		if err != nil || got.Benchmark != test.want.Benchmark || got.Seconds != test.want.Seconds || got.Bytes != test.want.Bytes ||
			!slices.Equal(got.Targets, test.want.Targets) {
			t.Errorf("got %+v (%v)\nwant %+v", got, err, test.want)
		}
	}
	if _, err := (microBenchmark{pkg: "./c", name: "BenchmarkGone", metric: "ns/op", bound: 1}).row(goTestOutput); err == nil {
		t.Error("a benchmark that printed nothing is no error")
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
