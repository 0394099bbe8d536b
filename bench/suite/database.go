package suite

import (
	"context"
	"errors"
	"fmt"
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
}

// newDatabase makes the tables if they are missing. They have the given scale if the word count's text has 1 GB, and at least a hundredth of it.
func newDatabase(ctx context.Context, c Config, w workload, scale float64) (database, error) {
	text := strconv.FormatFloat(scale*max(0.01, float64(c.Bytes)/1e9), 'g', 6, 64)
	db := database{workload: w, name: w.title + " scale " + text, dir: filepath.Join(c.data(), w.queries.Name+"-"+text)}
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
		judge, err := db.judge(ctx, c, answer, flags)
		if err != nil {
			return rows, err
		}
		asked := slices.Clone(contestants)
		for i, contestant := range contestants {
			asked[i].Args = func(output string) []string { return append(contestant.Args(output), flags...) }
		}
		name := strings.TrimSpace(fmt.Sprintf("%s, Q%d %s", db.name, n, db.titles[n]))
		more, err := run(ctx, c, name, 0, judge, asked...)
		if err != nil {
			return rows, err
		}
		rows = append(rows, more...)
	}
	return rows, nil
}

// judge lets DuckDB write its answer to a query, and returns a judge that compares results with it.
func (db database) judge(ctx context.Context, c Config, answer string, flags []string) (contest.Judge, error) {
	if err := os.RemoveAll(answer); err != nil {
		return nil, err
	}
	if err := duck(ctx, c, db.queries.Name, db.dir, answer, flags...); err != nil {
		return nil, err
	}
	if !db.parquet {
		return contest.Answer{Want: answer, Floats: db.floats}, nil
	}
	judge := &sameRows{ctx: ctx, config: c, floats: db.floats}
	return judge, judge.Check(answer)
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
