// Package suite contains the benchmarks. Each entry says what is measured, which contestants take part, and what the
// target is.
package suite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"fletch/bench/report"
)

// The contestants.
const (
	limit      = "limit"
	duckdb     = "duckdb"
	polars     = "polars"
	datafusion = "datafusion"
	spark      = "spark"
	daft       = "daft"
	datatrove  = "datatrove"
	pyIceberg  = "pyiceberg"
	deltaRS    = "delta-rs"
	gnuSort    = "sort"
	fletch     = "fletch"
	// withWords is examples/wordcount, which splits lines with engine.Words.
	withWords = fletch + ", engine.Words"
)

// Config says what to measure and where.
type Config struct {
	Module      string        // directory of the benchmarks' module
	Repository  string        // directory of Fletch's module
	Work        string        // directory for programs, inputs and temporary results
	Bytes       int64         // size of the text for the word count; the other inputs have their standard size if this is 1 GB, and grow and shrink with it
	Words       int           // distinct words in the texts
	MemoryBytes int64         // memory of the contestants in benchmarks with little memory
	Rounds      int           // of each contest
	Timeout     time.Duration // of one run of one contestant
	Progress    io.Writer     // receives messages for people; round 0 warms up
}

func (c Config) bin(name string) string { return filepath.Join(c.Work, "bin", name) }
func (c Config) data() string           { return filepath.Join(c.Work, "data") }

// scaled returns the size of an input that has the size n if the word count's text has 1 GB.
func (c Config) scaled(n float64) int64 { return max(1, int64(n/1e9*float64(c.Bytes))) }

// benchmark is an entry of the suite.
type benchmark struct {
	about string
	run   measurement
}

// measurement runs contests. If one fails, it returns the rows measured before together with the error.
type measurement func(context.Context, Config) ([]report.Row, error)

func inTurn(ctx context.Context, c Config, all ...measurement) (rows []report.Row, err error) {
	for _, measure := range all {
		more, err := measure(ctx, c)
		if rows = append(rows, more...); err != nil {
			return rows, err
		}
	}
	return rows, nil
}

// headline measures the first table of docs/benchmarks.md. The join from Parquet is the worst of the ten, compared with the fastest peer.
func headline(ctx context.Context, c Config) ([]report.Row, error) {
	return inTurn(ctx, c, headlineSuites, wordCount, sortInMemory, fromParquet.joinNumber(5))
}

// headlineSuites takes at most three rounds, because the mean of many queries is steadier than a single contest.
func headlineSuites(ctx context.Context, c Config) ([]report.Row, error) {
	c.Rounds = min(c.Rounds, 3)
	return inTurn(ctx, c, etlAgainstPeers, tpchWorkload.againstPeers, clickBenchWorkload.againstPeers,
		tpcdsWorkload.againstPeers, analysesWorkload.againstPeers, skewedJoins.againstPeers, storeTPCH)
}

var benchmarks = map[string]benchmark{
	"headline":         {"the main comparisons: ETL jobs, five suites of queries, TPC-H from a store, a word count, a sort and a join; slow", headline},
	"wordcount":        {"word count of Zipf text", wordCount},
	"terasort":         {"2 GB of lines sorted by 10-byte keys in little memory, against GNU sort, which compares whole lines", teraSort},
	"sort":             {"1 GB sorted by whole lines in plenty of memory, against GNU sort, DuckDB, Polars and DataFusion", sortInMemory},
	"checkpoint":       {"the sort of terasort with a checkpoint before it, against the same without", checkpointed},
	"iterate":          {"20 rounds of a join and a sum in a loop against the same unrolled, also on a cluster; an empty round", iterate},
	"linear":           {"sorting 0.5 to 8 GB in little memory; slow", linear},
	"spill":            {"100 million rows grouped by 20 million keys in little memory and in 4 GiB; slow", spill},
	"sweep":            {"each operator that holds data, by memory, number of keys, skew, key order, key width and size; slow", sweep},
	"tpch":             {"the 22 queries of TPC-H at scale 1, from Parquet to CSV", tpchWorkload.againstPeers},
	"tpcds":            {"22 queries of TPC-DS at scale 1, from Parquet to CSV", tpcdsWorkload.againstPeers},
	"analyses":         {"ten untuned analyses of 4 million rows of CI logs, from Parquet to CSV", analysesWorkload.againstPeers},
	"joins":            {"JoinAll in the order of the SQL, against DuckDB, Polars, joins ordered by hand, and random orders", naturalJoins},
	"rivals":           {"word count, sort and TPC-H at scale 3 against Spark and Daft; needs Java; slow", rivals},
	"dedup":            {"the example dedup on 1 GB against datatrove; in little memory on 2 and 16 slots and on a cluster; slow", dedup},
	"tpch-large":       {"TPC-H at scale 10 in 512 MiB, against scale 1; slow", tpchWorkload.tenfold(10)},
	"tpch-cluster":     {"TPC-H at scale 1 on a local cluster against one process", tpchWorkload.clustered(1, 0)},
	"etl":              {"14 jobs that move every record and write Parquet, against DuckDB and Polars", etlAgainstPeers},
	"etl-large":        {"these jobs at scale 10 in 512 MiB, against scale 1; slow", etlWorkload.tenfold(12)},
	"etl-cluster":      {"these jobs at scale 10 on a cluster against one process; slow", etlWorkload.clustered(10, 1.15)},
	"clickbench":       {"the 43 queries of ClickBench on 5 million generated rows, from Parquet to CSV", clickBenchWorkload.againstPeers},
	"queries-memory":   {"TPC-H, ClickBench and TPC-DS in 128 and 256 MiB: answers and peak memory; slow", queriesInLittleMemory},
	"tables":           {"TPC-H from Iceberg and Delta Lake against the same files as plain Parquet; a query with each kind of deletes", lakeTables},
	"table-writes":     {"copying lineitem to a Delta Lake table, against plain Parquet and delta-rs", tableWrites},
	"table-planning":   {"planning a table of 100,000 files in each format, against PyIceberg and delta-rs", tablePlanning},
	"groupby":          {"db-benchmark's ten group-bys of 10 million rows, from CSV to CSV", fromCSV.groupBy},
	"parquet":          {"these group-bys from Parquet, and copying six columns from Parquet to Parquet", parquet},
	"join":             {"db-benchmark's five joins of 10 million rows, from CSV to CSV", fromCSV.join},
	"join-parquet":     {"these joins from Parquet", fromParquet.join},
	"types":            {"a million structs of a Go service sorted from JSON to JSON, against a program with encoding/json", goTypes},
	"calls":            {"the example enrich against a pool of goroutines, at 100 and 10,000 calls in flight; on a cluster at a rate limit", calls},
	"embed":            {"the example embed against its Python code on all cores; downloads the model", embeddings},
	"ledger":           {"an incremental run after 2,999 others, and after a million files", ledgerCost},
	"new-files":        {"ten new files beside a million consumed ones in one directory, against a listing by find", newFiles},
	"postgres":         {"a table of PostgreSQL to CSV and back, against psql", postgres},
	"terasort-cluster": {"the sort of terasort on a local cluster against one process", clusterTeraSort},
	"groupby-cluster":  {"db-benchmark's group-by with the most groups on a local cluster against one process", clusterGroupBy},
	"wordcount-small":  {"word count in the least memory, which its table does not fit in; slow", wordCountSmall},
	"scale":            {"what 64 slots gain, in one process and on 16 workers; a join with a hot key; all of simulation", scale},
	"slots":            {"scale without the simulation", manyCores},
	"simulation":       {"word count and sort of 4 GB, and TPC-H at scale 10, on 64 simulated cores against one; slow", simulatedCores},
	"wordcount-large":  {"word count of four times the text; slow", wordCountLarge},
	"small":            {"word count of 1 KB: what a process costs", small},
	"store":            {"word count from and to an S3 server, also one 20 ms away, and from 100,000 objects", objectStore},
	"round-trips":      {"the requests in a row of a one-line job from store to store, and of one with 256 parts", roundTrips},
	"store-reads":      {"TPC-H, 200 Parquet files and 10,000 JSON files from an S3 server that is 30 ms away; slow", storeReads},
	"store-files":      {"only the Parquet and JSON files of these", storeFiles},
	"cluster":          {"word count on two sizes of local cluster against one process; its start; its idle memory", clusterWordCount},
	"static":           {"word count on a cluster, as a static program and as a plugin", staticWordCount},
	"encryption":       {"word count and sort on a cluster with a secret against an open one; one connection with and without", encryption},
	"killed":           {"word count on four workers, one of which is killed in the middle", killedWorker},
	"slow":             {"word count on four workers, one of which is slowed down tenfold, against three workers", slowWorker},
	"scaling":          {"word count on 1, 2 and 4 workers of half a core each; needs root", scaling},
	"latency":          {"a job that does nothing and one of 13 tiny stages on a warm cluster", latency},
	"edit":             {"a package of 22 queries and a job of one, changed in one line and run again", edit},
	"control":          {"100,000 tasks on three masters and 1,000 simulated workers", control},
	"dashboard":        {"the same job while 100 pages show it, and how long its page takes to open; needs Chromium", pages},
	"churn":            {"a sort on a cluster that replaces a worker every minute, with and without handover", churn},
	"fair":             {"one user's small job while another user floods the cluster", fairShare},
	"limits":           {"the masters' part of sorts of 1 to 100 TB, on 1,000 simulated workers; the shuffle of one map task", limits},
	"network":          {"the large joins of TPC-H at scale 3 with and without compression, at 1 Gbit/s and 250 Mbit/s for each worker, and on loopback", network},
	"shuffle":          {"blocks from one worker to another", transfer},
	"micro":            {"Go benchmarks that have a target", micro},
}

// Default lists the benchmarks that run if none are named.
var Default = []string{
	"wordcount", "small", "terasort", "sort", "tpch", "clickbench", "tpcds", "groupby", "parquet", "join", "join-parquet", "types", "micro",
	"cluster", "static", "terasort-cluster", "groupby-cluster", "latency", "edit", "control", "shuffle",
}

// List describes all benchmarks, one on each line.
func List() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(benchmarks)) {
		fmt.Fprintf(&b, "  %-16s %s\n", name, benchmarks[name].about)
	}
	return b.String()
}

// Run runs the named benchmarks in order. If one fails, Run returns the rows measured before together with the error.
func Run(ctx context.Context, c Config, names []string) ([]report.Row, error) {
	var errs []error
	var all []measurement
	for _, name := range names {
		b, ok := benchmarks[name]
		if !ok {
			errs = append(errs, fmt.Errorf("there is no benchmark %q: choose from\n%s", name, List()))
		}
		all = append(all, b.run)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return inTurn(ctx, c, all...)
}
