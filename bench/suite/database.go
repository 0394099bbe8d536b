package suite

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// database is the tables of a workload at one scale.
type database struct {
	workload
	name, dir string
	noWarmUp  bool // the queries take so long that warming up gains nothing, or other contests have just read the tables
}

// newDatabase makes the tables if they are missing. They have the given scale if the word count's text has 1 GB, and at least a hundredth of it.
func newDatabase(ctx context.Context, c Config, w workload, scale float64) (database, error) {
	text := strconv.FormatFloat(scale*max(0.01, float64(c.Bytes)/1e9), 'g', 6, 64)
	db := database{
		workload: w,
		name:     w.title + " scale " + text,
		dir:      filepath.Join(c.data(), w.queries.Name+"-"+text),
		noWarmUp: scale >= 10,
	}
	if _, err := os.Stat(db.dir); !errors.Is(err, fs.ErrNotExist) {
		return db, err
	}
	fmt.Fprintln(c.Progress, "data", db.name)
	staged := db.dir + ".new"
	if err := errors.Join(os.RemoveAll(staged), os.MkdirAll(staged, 0o755)); err != nil {
		return db, err
	}
	if err := w.generate(ctx, c, text, staged); err != nil {
		return db, err
	}
	return db, os.Rename(staged, db.dir)
}

// ask runs a contest for each query, and compares all results with DuckDB's. The rows are in the order of queries, then of contestants.
func (db database) ask(ctx context.Context, c Config, contestants ...contest.Contestant) (rows []report.Row, err error) {
	if err := build(ctx, c, c.Module, "./cmd/duck"); err != nil {
		return nil, err
	}
	answer := filepath.Join(c.data(), "answer")
	defer func() { err = errors.Join(err, os.RemoveAll(answer)) }()
	for _, n := range db.queries.Numbers() {
		flags := []string{"--query", strconv.Itoa(n)}
		judge, err := db.judge(ctx, c, answer, n)
		if err != nil {
			return rows, err
		}
		asked := slices.Clone(contestants)
		for i, contestant := range contestants {
			asked[i].Args = func(output string) []string { return append(contestant.Args(output), flags...) }
		}
		name := strings.TrimSpace(fmt.Sprintf("%s, Q%d %s", db.name, n, db.titles[n]))
		more, err := runContest(ctx, c, 0, contest.Contest{
			Name: name, Rounds: c.Rounds, NoWarmUp: db.noWarmUp, Judge: judge, Contestants: asked,
		})
		if err != nil {
			return rows, err
		}
		rows = append(rows, more...)
	}
	return rows, nil
}

// judge returns a judge that compares results with DuckDB's answer to a query. The summary of an answer in Parquet
// stays with the tables, because DuckDB needs as long for it as a contestant.
func (db database) judge(ctx context.Context, c Config, answer string, query int) (contest.Judge, error) {
	if !db.parquet {
		return contest.Answer{Want: answer, Floats: db.floats}, db.answer(ctx, c, answer, query)
	}
	sql, err := db.queries.SQL(query)
	if err != nil {
		return nil, err
	}
	kept := filepath.Join(db.dir, fmt.Sprintf("_answer-%d-%08x.csv", query, crc32.ChecksumIEEE([]byte(sql))))
	judge := &sameRows{ctx: ctx, config: c, floats: db.floats, want: kept}
	if _, err := os.Stat(kept); !errors.Is(err, fs.ErrNotExist) {
		return judge, err
	}
	if err := db.answer(ctx, c, answer, query); err != nil {
		return nil, err
	}
	summary, err := judge.summarize(answer)
	if err != nil {
		return nil, err
	}
	return judge, os.Rename(summary, kept)
}

// answer lets DuckDB write its answer to a query.
func (db database) answer(ctx context.Context, c Config, output string, query int) error {
	if err := os.RemoveAll(output); err != nil {
		return err
	}
	return duck(ctx, c, db.queries.Name, db.dir, output, "--query", strconv.Itoa(query))
}

// means returns a row for each contestant of ask, with the geometric mean of its times and the highest of its memory peaks.
// The ratio of two such means is the geometric mean of the ratios.
func (db database) means(rows []report.Row) []report.Row {
	queries := len(db.queries.Numbers())
	means := make([]report.Row, len(rows)/queries)
	for i := range means {
		means[i] = report.Row{Benchmark: db.name + ", geometric mean", Contestant: rows[i].Contestant, Peer: rows[i].Peer, Seconds: 1}
		means[i].Rounds = slices.Repeat([]float64{1}, len(rows[i].Rounds))
	}
	for i, r := range rows {
		mean := &means[i%len(means)]
		mean.Seconds *= math.Pow(r.Seconds, 1/float64(queries))
		for round, seconds := range r.Rounds {
			mean.Rounds[round] *= math.Pow(seconds, 1/float64(queries))
		}
		mean.PeakMB = max(mean.PeakMB, r.PeakMB)
	}
	return means
}
