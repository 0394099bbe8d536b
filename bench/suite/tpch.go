package suite

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/bench/tpch"
)

// tpchJob is a job that answers the queries of TPC-H. Its targets are times divided by those of DuckDB.
type tpchJob struct {
	name, command string
	mean          float64 // target for the geometric mean
	worst         float64 // target for each query; 0 for none
}

// tpchJobs are Fletch's contestants. The first one also runs at the large scale and on a cluster.
var tpchJobs = []tpchJob{
	{name: fletch, command: "./jobs/tpch", mean: 1, worst: 2},
	{name: fletch + " 1.7 operators", command: "./jobs/tpch17", mean: 1.5},
}

// tpchFloats are the columns of the answers that hold means and quotients.
var tpchFloats = []string{"avg_qty", "avg_price", "avg_disc", "mkt_share", "promo_revenue", "avg_yearly"}

// tpchMemory is the memory at the large scale.
const tpchMemory = 512 << 20

// tpchPeers lets Fletch's jobs and the peers answer the queries. Starting Python takes longer than most queries, so Polars and
// DataFusion report the time after their imports. The others are measured as whole processes.
func tpchPeers(ctx context.Context, c Config) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, 1)
	if err != nil {
		return nil, err
	}
	entrants := peers(c, "tpch", db.dir)
	peers := len(entrants)
	for _, job := range tpchJobs {
		entrants = append(entrants, entrant{name: job.name, module: c.Module, command: job.command, args: inputOutput(db.dir)})
	}
	var contestants []contest.Contestant
	for _, e := range entrants {
		contestant, err := e.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		contestant.ReportsTime = path.Ext(e.command) == ".py"
		contestants = append(contestants, contestant)
	}
	rows, err := db.ask(ctx, c, contestants...)
	if err != nil {
		return rows, err
	}
	means := db.means(rows)
	for i, job := range tpchJobs {
		own := &means[peers+i]
		own.Targets = []report.Target{report.AtMost("time of "+duckdb, own.Seconds/means[0].Seconds, job.mean, "times")}
		for _, peer := range means[1:peers] {
			own.Notes = append(own.Notes, fmt.Sprintf("%.2f times the time of %s", own.Seconds/peer.Seconds, peer.Contestant))
		}
		for j := peers + i; j < len(rows); j += len(contestants) {
			if ratio := 1 / rows[j].Speed[duckdb]; job.worst > 0 {
				rows[j].Targets = []report.Target{report.AtMost("time of "+duckdb, ratio, job.worst, "times")}
			} else {
				rows[j].Notes = []string{fmt.Sprintf("%.2f times the time of %s", ratio, duckdb)}
			}
		}
	}
	return append(rows, means...), nil
}

// tpchLarge shows that ten times the data needs no more than ten times the time, and no more memory than is given.
func tpchLarge(ctx context.Context, c Config) ([]report.Row, error) {
	const factor = 10
	var scales [2][]report.Row
	for i, scale := range []float64{1, factor} {
		db, err := newDatabase(ctx, c, scale)
		if err != nil {
			return nil, err
		}
		db.name += " in " + memorySize(tpchMemory)
		job := tpchJobs[0]
		own, err := entrant{name: job.name, module: c.Module, command: job.command, args: inputOutput(db.dir), env: withMemory(tpchMemory)}.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		rows, err := db.ask(ctx, c, own)
		if err != nil {
			return rows, err
		}
		scales[i] = append(rows, db.means(rows)...)
	}
	small, large := scales[0], scales[1]
	for i, r := range large {
		large[i].Targets = []report.Target{report.AtMost("time of a tenth", r.Seconds/small[i].Seconds, factor, "times"), resident(r, tpchMemory)}
	}
	return large, nil
}

// tpchCluster compares a cluster with one process that answers the same queries.
func tpchCluster(ctx context.Context, c Config) (rows []report.Row, err error) {
	db, err := newDatabase(ctx, c, 1)
	if err != nil {
		return nil, err
	}
	own, err := entrant{name: embedded, module: c.Module, command: tpchJobs[0].command, args: inputOutput(db.dir)}.prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	l, err := startCluster(ctx, c, 3, 2)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.benchPlugin(ctx, c, path.Base(tpchJobs[0].command))
	if err != nil {
		return nil, err
	}
	if rows, err = db.ask(ctx, c, own, l.contestant(onCluster, plugin, own.Args)); err != nil {
		return rows, err
	}
	means := db.means(rows)
	means[1].Notes = []string{fmt.Sprintf("%.2f times the time of %s", means[1].Seconds/means[0].Seconds, embedded)}
	return append(rows, means...), nil
}

// database is the tables of TPC-H at one scale.
type database struct{ name, dir string }

// newDatabase makes the tables if they are missing. They have the given scale if the word count's text has 1 GB, and at least 0.01.
func newDatabase(ctx context.Context, c Config, scale float64) (database, error) {
	text := strconv.FormatFloat(scale*max(0.01, float64(c.Bytes)/1e9), 'g', 6, 64)
	db := database{name: "TPC-H scale " + text, dir: filepath.Join(c.data(), "tpch-"+text)}
	if _, err := os.Stat(db.dir); !errors.Is(err, fs.ErrNotExist) {
		return db, err
	}
	interpreter, err := installPython(ctx, c.Module)
	if err != nil {
		return db, err
	}
	fmt.Fprintln(c.Progress, "data", db.name)
	cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(interpreter), "tpchgen-cli"),
		"parquet", "--scale-factor", text, "--overwrite", "--output-dir", db.dir+".new")
	if out, err := cmd.CombinedOutput(); err != nil {
		return db, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return db, os.Rename(db.dir+".new", db.dir)
}

// ask runs a contest for each query, and compares all results with DuckDB's. The rows are in the order of queries, then of contestants.
func (db database) ask(ctx context.Context, c Config, contestants ...contest.Contestant) (rows []report.Row, err error) {
	if err := build(ctx, c, c.Module, "./cmd/duck"); err != nil {
		return nil, err
	}
	judge := contest.Answer{Want: filepath.Join(c.data(), "answer.csv"), Floats: tpchFloats}
	defer func() { err = errors.Join(err, os.RemoveAll(judge.Want)) }()
	for n := range int64(tpch.Queries) {
		flags := []string{"--query", number(n + 1)}
		if err := duck(ctx, c, "tpch", db.dir, judge.Want, flags...); err != nil {
			return rows, err
		}
		asked := slices.Clone(contestants)
		for i, contestant := range contestants {
			asked[i].Args = func(output string) []string { return append(contestant.Args(output), flags...) }
		}
		more, err := run(ctx, c, fmt.Sprintf("%s, Q%d", db.name, n+1), 0, judge, asked...)
		if err != nil {
			return rows, err
		}
		rows = append(rows, more...)
	}
	return rows, nil
}

// means returns a row for each contestant of ask, with the geometric mean of its times and the highest of its memory peaks.
// The ratio of two such means is the geometric mean of the ratios.
func (db database) means(rows []report.Row) []report.Row {
	means := make([]report.Row, len(rows)/tpch.Queries)
	for i := range means {
		means[i] = report.Row{Benchmark: db.name + ", geometric mean", Contestant: rows[i].Contestant, Peer: rows[i].Peer, Seconds: 1}
		means[i].Rounds = slices.Repeat([]float64{1}, len(rows[i].Rounds))
	}
	for i, r := range rows {
		mean := &means[i%len(means)]
		mean.Seconds *= math.Pow(r.Seconds, 1.0/tpch.Queries)
		for round, seconds := range r.Rounds {
			mean.Rounds[round] *= math.Pow(seconds, 1.0/tpch.Queries)
		}
		mean.PeakMB = max(mean.PeakMB, r.PeakMB)
	}
	return means
}
