package report

import (
	"slices"
	"strings"
	"testing"
)

// withPeers has a benchmark that Fletch wins, although the limit is faster, and one that it loses.
var withPeers = []Row{
	{Benchmark: "count", Contestant: "limit", Seconds: 1},
	{Benchmark: "count", Contestant: "duckdb", Peer: true, Seconds: 8},
	{Benchmark: "count", Contestant: "polars", Peer: true, Seconds: 10},
	{Benchmark: "count", Contestant: "fletch", Seconds: 4},
	{Benchmark: "count", Contestant: "fletch, tuned", Seconds: 2},
	{Benchmark: "q1", Contestant: "duckdb", Peer: true, Seconds: 0.5},
	{Benchmark: "q1", Contestant: "polars", Peer: true, Seconds: 0.1, Rounds: []float64{0.1, 0.2, 0.1, 0.1, 0.1, 0.1, 0.1}},
	{Benchmark: "q1", Contestant: "fletch", Seconds: 0.3, Rounds: []float64{0.3, 0.4, 0.3, 0.35, 0.3, 0.3, 0.3}},
}

const markdown = `
| | / duckdb | / fastest peer | fletch | polars | duckdb | limit |
|---|---|---|---|---|---|---|
| word count 1 GB |  |  | 7.00 s, 512 MB |  |  | 3.50 s, 1255 MB |
| 1 KB |  |  | 12.3 ms |  |  |  |
| Yield |  |  | 120.0 ns |  |  |  |
| Parked |  |  | 2900 B |  |  |  |
| count | 0.50 | 0.50 | 4.00 s | 10.00 s | 8.00 s | 1.00 s |
| count, tuned | 0.25 | 0.25 | 2.00 s |  |  |  |
| q1 | 0.60 | **3.00** (2.00–3.50) | 300 ms | 100 ms | 500 ms |  |
`

func TestMarkdown(t *testing.T) {
	var b strings.Builder
	if err := WriteMarkdown(&b, slices.Concat(rows, withPeers)); err != nil {
		t.Fatal(err)
	}
	if got := "\n" + b.String(); got != markdown {
		t.Errorf("got %s\nwant %s", got, markdown)
	}
}
