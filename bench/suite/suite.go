// Package suite contains the benchmarks. Each entry says what is measured, which contestants take part, and what the
// target is.
package suite

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"fletch/bench/report"
)

// The contestants.
const (
	duckdb     = "duckdb"
	polars     = "polars"
	datafusion = "datafusion"
	spark      = "spark"
	plain      = "plain Go"
	base       = "base" // Fletch at the commit Config.Base
	fletch     = "fletch"
)

// Config says what to measure and where.
type Config struct {
	Module     string // directory of the benchmarks' module
	Repository string // directory of Fletch's module
	Work       string // directory for programs, inputs and temporary results
	// Bytes is the size of the text for the word count. The other inputs have their standard size if it is 1 GB, and
	// grow and shrink with it.
	Bytes    int64
	Words    int           // distinct words in the text
	Base     string        // a commit of Fletch that takes part in the contests with the peers; empty for none
	Rounds   int           // of each contest
	Timeout  time.Duration // of one run of one contestant
	Progress io.Writer     // receives messages for people; round 0 warms up
}

func (c Config) bin(name string) string { return filepath.Join(c.Work, "bin", name) }
func (c Config) data() string           { return filepath.Join(c.Work, "data") }

// scaled returns the size of an input that has the size n if the word count's text has 1 GB.
func (c Config) scaled(n float64) int64 { return max(1, int64(n/1e9*float64(c.Bytes))) }

// measurement runs contests. If one fails, it returns the rows measured before together with the error.
type measurement func(context.Context, Config) ([]report.Row, error)

// benchmark is an entry of the suite.
type benchmark struct {
	name, about string
	run         measurement
}

// Headline is the name for all benchmarks that docs/benchmarks.md shows.
const Headline = "headline"

// headline has the benchmarks that Headline names, in the order in which they run.
var headline = []benchmark{
	{"go", "18 jobs whose work is Go code, against plain Go, DuckDB and Polars", goWorkload.againstPeers},
	{"etl", "14 jobs that move every record and write Parquet, against DuckDB and Polars", etlAgainstPeers},
	{"tpch", "the 22 queries of TPC-H at scale 1", tpchWorkload.againstPeers},
	{"store", "the same from an S3 server that is 30 ms away", tpchFromStore},
	{"clickbench", "the 43 queries of ClickBench on 5 million generated rows", clickBenchWorkload.againstPeers},
	{"tpcds", "22 queries of TPC-DS at scale 1", tpcdsWorkload.againstPeers},
	{"analyses", "ten untuned analyses of 4 million rows of CI logs", analysesWorkload.againstPeers},
	{"joins", "14 queries with many joins on skewed data, ordered by JoinAll", skewedJoins.againstPeers},
	{"wordcount", "count the words of 1 GB with the job's own function", wordCount},
	{"sort", "sort 1 GB of lines", sortLines},
	{"join", "db-benchmark's join of two Parquet files of 10 million rows", largeJoin},
	{"cluster", "the jobs of go and a word count on a local cluster, against one process; an empty job", clusterCost},
	{"large", "the jobs of go on ten times the input, in 512 MiB", goWorkload.tenfold},
	{"limits", "the masters' part of sorts of 1 to 100 TB, on 1,000 simulated workers", limits},
	{"spark", "the word count and the sort against Spark; needs Java", againstSpark},
}

var benchmarks = slices.Concat(headline, []benchmark{
	{"network", "the large joins of TPC-H at scale 3 on slow links, with and without compression", network},
})

// List describes all benchmarks, one on each line.
func List() string {
	var b strings.Builder
	fmt.Fprintf(&b, "  %-11s %s\n", Headline, "all of the following but network")
	for _, entry := range benchmarks {
		fmt.Fprintf(&b, "  %-11s %s\n", entry.name, entry.about)
	}
	return b.String()
}

// Run runs the named benchmarks in order. If one fails, Run returns the rows measured before together with the error.
func Run(ctx context.Context, c Config, names []string) ([]report.Row, error) {
	selected, err := find(names)
	if err != nil {
		return nil, err
	}
	var all []measurement
	for _, b := range selected {
		all = append(all, b.run)
	}
	return inTurn(ctx, c, all...)
}

func find(names []string) (found []benchmark, err error) {
	for _, name := range names {
		i := slices.IndexFunc(benchmarks, func(b benchmark) bool { return b.name == name })
		switch {
		case name == Headline:
			found = append(found, headline...)
		case i >= 0:
			found = append(found, benchmarks[i])
		default:
			return nil, fmt.Errorf("there is no benchmark %q: choose from\n%s", name, List())
		}
	}
	return found, nil
}

func inTurn(ctx context.Context, c Config, all ...measurement) (rows []report.Row, err error) {
	for _, measure := range all {
		more, err := measure(ctx, c)
		if rows = append(rows, more...); err != nil {
			return rows, err
		}
	}
	return rows, nil
}
