//go:build integration

package suite

import (
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/bench/etl"
	"fletch/bench/gocode"
	"fletch/bench/joins"
	"fletch/bench/report"
	"fletch/bench/tpch"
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
		Module: "..", Repository: "../..", Work: work, Bytes: 1e6, Words: 10_000,
		Rounds: 1, Timeout: 10 * time.Minute, Progress: t.Output(),
	}
}

// The benchmarks that compare Fletch with others run with very small inputs, to check that all results are the same.
func TestSmallContests(t *testing.T) {
	all := []string{duckdb, polars, datafusion, fletch}
	two := []string{duckdb, polars, fletch}
	goJobs := len(gocode.Titles)
	for name, contestants := range map[string][]string{
		"wordcount":  all,
		"sort":       all,
		"join":       all,
		"joins":      slices.Repeat(two, len(joins.Titles)+1),
		"store":      slices.Repeat(two, tpch.Queries+1),
		"clickbench": slices.Repeat(all, 43+1),
		"large":      slices.Repeat([]string{fletch}, goJobs+1),
		"cluster":    append(slices.Repeat([]string{embedded, onCluster}, goJobs+2), onCluster),
	} {
		t.Run(name, func(t *testing.T) {
			c := newConfig(t)
			if name == "store" {
				c.Bytes = tpchBytes
			}
			rows, err := Run(t.Context(), c, []string{name})
			if err != nil {
				t.Fatal(err)
			}
			checkContestants(t, rows, contestants)
		})
	}
}

// checkContestants checks whose rows there are, that they have times, and that the last has a target.
func checkContestants(t *testing.T, rows []report.Row, want []string) {
	t.Helper()
	var got []string
	for _, r := range rows {
		got = append(got, r.Contestant)
		if r.Seconds <= 0 || r.PeakMB <= 0 && r.Contestant != onCluster {
			t.Errorf("%+v", r)
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the contestants are %q, want %q", got, want)
	}
	if own := rows[len(rows)-1]; len(own.Targets) == 0 {
		t.Errorf("%+v has no target", own)
	}
}

func TestBase(t *testing.T) {
	c := newConfig(t)
	c.Base = "HEAD"
	rows, err := wordCount(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	checkContestants(t, rows, []string{duckdb, polars, datafusion, base, fletch})
	c.Base = "no-such-commit"
	if _, err := wordCount(t.Context(), c); err == nil || !strings.Contains(err.Error(), c.Base) {
		t.Errorf("error %v", err)
	}
}

// All programs must give the same rows.
func TestGoCode(t *testing.T) {
	rows, err := goWorkload.againstPeers(t.Context(), newConfig(t))
	if err != nil {
		t.Fatal(err)
	}
	ran := map[string]int{}
	for _, r := range rows {
		if r.OutputMB > 0 {
			ran[r.Contestant]++
		}
	}
	if want := map[string]int{plain: 17, duckdb: 16, polars: 14, fletch: 18}; !maps.Equal(ran, want) {
		t.Errorf("the contestants ran %v jobs, want %v", ran, want)
	}
	checkContestants(t, rows[len(rows)-4:], []string{plain, duckdb, polars, fletch})
}

// tpchBytes gives TPC-H the scale 0.02. At scale 0.01, query 17 would find no rows.
const tpchBytes = 20e6

func TestTPCH(t *testing.T) { testWorkload(t, tpchWorkload, tpchBytes) }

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

// Starting Python would take most of the time, so only Fletch's job is checked here. TestSmallContests checks the peers.
func TestClickBench(t *testing.T) {
	c := newConfig(t)
	db, err := newDatabase(t.Context(), c, clickBenchWorkload, 1)
	if err != nil {
		t.Fatal(err)
	}
	own, err := db.entrant(c).prepare(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if results, err := db.ask(t.Context(), c, own); err != nil || len(results) != 43 {
		t.Fatalf("%d results; error %v", len(results), err)
	}
}

// testWorkload checks that every contestant gives DuckDB's answers.
func testWorkload(t *testing.T, w workload, bytes int64) {
	t.Helper()
	c := newConfig(t)
	c.Bytes = bytes
	rows, err := w.againstPeers(t.Context(), c)
	if want := (len(w.queries.Numbers()) + 1) * (len(allPeers) + 1); err != nil || len(rows) != want {
		t.Fatalf("%d rows, want %d; error %v", len(rows), want, err)
	}
	mean := rows[len(rows)-1]
	if mean.Contestant != fletch || len(mean.Targets) != len(w.mean)+len(allPeers) || mean.Targets[0].Value <= 0 {
		t.Errorf("%+v", mean)
	}
}
