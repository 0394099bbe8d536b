//go:build integration

package suite

import (
	"io"
	"log"
	"os"
	"slices"
	"testing"
	"time"

	"fletch/bench/contest"
	"fletch/bench/etl"
	"fletch/bench/report"
	"fletch/internal/base/sys/machine"
)

// work holds the programs of the tests, so that each is linked only once.
var work string

func TestMain(m *testing.M) {
	var err error
	if work, err = os.MkdirTemp("", "suite-"); err != nil {
		log.Fatal(err)
	}
	code := m.Run()
	if err := os.RemoveAll(work); err != nil {
		log.Fatal(err)
	}
	os.Exit(code)
}

func newConfig(t *testing.T) Config {
	t.Helper()
	return Config{
		Module: "..", Repository: "../..", Work: work, Bytes: 1e6, Words: 10_000, MemoryBytes: machine.LeastMemory,
		Rounds: 1, Timeout: 10 * time.Minute, Progress: t.Output(),
	}
}

// The word count has Fletch twice. Only the general path has targets.
func TestWordCount(t *testing.T) {
	rows, err := wordCount(t.Context(), newConfig(t))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range rows {
		got = append(got, r.Contestant)
		if r.Rate <= 0 || r.CoreRate <= 0 || r.PeakMB <= 0 || (len(r.Targets) > 0) != (r.Contestant == fletch) {
			t.Errorf("%+v", r)
		}
	}
	if want := []string{limit, duckdb, polars, datafusion, fletch, withWords}; !slices.Equal(got, want) {
		t.Errorf("the contestants are %q, want %q", got, want)
	}
}

// The benchmarks that compare Fletch with others run with very small inputs, to check that all results are the same.
func TestSmallContests(t *testing.T) {
	clickBench := []string{duckdb, polars, datafusion}
	for _, job := range clickBenchWorkload.jobs {
		clickBench = append(clickBench, job.name)
	}
	joinQueries := len(skewedJoins.queries.Numbers()) + len(tpchJoins.queries.Numbers())
	c := newConfig(t)
	for name, contestants := range map[string][]string{
		"spill":           {duckdb, "fletch 4 GiB", "fletch 64 MiB"},
		"wordcount-small": {"fletch 4 GiB", "fletch 64 MiB"},
		"groupby":         slices.Repeat([]string{duckdb, polars, datafusion, fletch}, len(groupBys)),
		"parquet":         slices.Repeat([]string{duckdb, polars, datafusion, fletch}, len(groupBys)+1),
		"join":            slices.Repeat([]string{duckdb, polars, datafusion, fletch}, len(joins)),
		"join-parquet":    slices.Repeat([]string{duckdb, polars, datafusion, fletch}, len(joins)),
		"joins":           slices.Repeat([]string{duckdb, polars, orderedByHand, fletch}, joinQueries+2),
		"sort":            {gnuSort, duckdb, polars, datafusion, fletch},
		"types":           {byHand, fletch},
		"calls":           {byHand, fletch, byHand, fletch, byHand, fletch, "fletch, all reused", onCluster},
		"postgres":        slices.Repeat([]string{psql, fletch}, 3*len(tableShapes)),
		"terasort":        {gnuSort, fletch},
		"clickbench":      slices.Repeat(clickBench, 43+1),
		"linear":          slices.Repeat([]string{fletch}, 5),
	} {
		rows, err := Run(t.Context(), c, []string{name})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range rows {
			got = append(got, r.Contestant)
			if r.Seconds <= 0 || r.PeakMB <= 0 {
				t.Errorf("%s: %+v", name, r)
			}
		}
		if !slices.Equal(got, contestants) {
			t.Errorf("%s has the contestants %q, want %q", name, got, contestants)
		}
		if own := rows[len(rows)-1]; len(own.Targets) == 0 {
			t.Errorf("%s has no target", name)
		}
	}
}

// At scale 0.01, query 17 would find no rows.
func TestTPCH(t *testing.T) { testWorkload(t, tpchWorkload, 20e6) }

// At this scale, queries 3, 19 and 65 find no rows.
func TestTPCDS(t *testing.T) { testWorkload(t, tpcdsWorkload, 10e6) }

// All engines must give the same rows. Each job has a target for its files, and all but the funnel for their time.
func TestETL(t *testing.T) {
	rows, err := etlAgainstPeers(t.Context(), newConfig(t))
	rows = slices.DeleteFunc(rows, func(r report.Row) bool { return r.Peer })
	if err != nil || len(rows) != len(etl.Titles)+1 {
		t.Fatalf("%d rows; error %v", len(rows), err)
	}
	for n := range etl.Titles {
		targets := 2
		if n == etl.Funnel {
			targets = 1
		}
		if r := rows[n-1]; len(r.Targets) != targets || r.OutputMB <= 0 {
			t.Errorf("%+v", r)
		}
	}
	if countries, files := 8, rows[etl.Partitioned-1].Files; files != countries {
		t.Errorf("%d files for %d countries", files, countries)
	}
}

// Starting Python would take most of the time, so only Fletch's jobs are checked here. TestSmallContests checks the peers.
func TestClickBench(t *testing.T) {
	c := newConfig(t)
	db, err := newDatabase(t.Context(), c, clickBenchWorkload, 1)
	if err != nil {
		t.Fatal(err)
	}
	contestants := make([]contest.Contestant, len(db.jobs))
	for i, job := range db.jobs {
		if contestants[i], err = job.entrant(c, db).prepare(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	if rows, err := db.ask(t.Context(), c, contestants...); err != nil || len(rows) != 43*len(db.jobs) {
		t.Fatalf("%d rows; error %v", len(rows), err)
	}
}

// testWorkload checks that every contestant gives DuckDB's answers.
func testWorkload(t *testing.T, w workload, bytes int64) {
	t.Helper()
	c := newConfig(t)
	c.Bytes = bytes
	rows, err := w.againstPeers(t.Context(), c)
	peers := len(peers(c, "", ""))
	if want := (len(w.queries.Numbers()) + 1) * (peers + len(w.jobs)); err != nil || len(rows) != want {
		t.Fatalf("%d rows, want %d; error %v", len(rows), want, err)
	}
	for i, mean := range rows[len(rows)-len(w.jobs):] {
		if job := w.jobs[i]; mean.Contestant != job.name || len(mean.Targets) != len(job.mean)+peers || mean.Targets[0].Value <= 0 {
			t.Errorf("%+v", mean)
		}
	}
}

// The sweep runs with very few rows, to check that the job knows all operators and shapes, and that memory does not change a result.
func TestSweep(t *testing.T) {
	c := newConfig(t)
	c.Progress = io.Discard
	rows, err := sweep(t.Context(), c)
	if want := len(sweepOperators) * (len(sweepShapes(1)) + 2); err != nil || len(rows) != want {
		t.Fatalf("%d rows, want %d; error %v", len(rows), want, err)
	}
	if first, second := rows[0].Targets[0].Value, rows[1].Targets[0].Value; second <= 0 || first < second {
		t.Errorf("the worst cells have the ratios %v and %v", first, second)
	}
}
