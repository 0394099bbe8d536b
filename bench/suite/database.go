package suite

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/bench/contest"
)

// database is the tables of a workload at one scale.
type database struct {
	workload
	name, dir string
	noWarmUp  bool // the queries take so long that warming up gains nothing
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

// entrant returns Fletch's job.
func (db database) entrant(c Config) entrant {
	return entrant{name: fletch, module: c.Module, command: db.job, args: inputOutput(db.dir)}
}

// ask runs a contest for each query.
func (db database) ask(ctx context.Context, c Config, contestants ...contest.Contestant) (all results, err error) {
	if err := build(ctx, c, c.Module, "./cmd/duck"); err != nil {
		return nil, err
	}
	for _, n := range db.queries.Numbers() {
		r, err := db.askOne(ctx, c, n, contestants...)
		if err != nil {
			return all, err
		}
		all = append(all, r)
	}
	return all, nil
}

// askOne runs the contest of a query, and compares all results with DuckDB's. The command duck must have been built.
func (db database) askOne(ctx context.Context, c Config, n int, contestants ...contest.Contestant) (r result, err error) {
	answer := filepath.Join(c.data(), "answer")
	defer func() { err = errors.Join(err, os.RemoveAll(answer)) }()
	judge, err := db.judge(ctx, c, answer, n)
	if err != nil {
		return r, err
	}
	var asked []contest.Contestant
	for _, contestant := range contestants {
		args := contestant.Args
		contestant.Args = func(output string) []string { return append(args(output), "--query", strconv.Itoa(n)) }
		if !slices.Contains(db.absent[contestant.Name], n) {
			asked = append(asked, contestant)
		}
	}
	name := strings.TrimSpace(fmt.Sprintf("%s, Q%d %s", db.name, n, db.titles[n]))
	rows, err := runContest(ctx, c, 0, contest.Contest{
		Name: name, Rounds: c.Rounds, NoWarmUp: db.noWarmUp, Judge: judge, Contestants: asked,
	})
	return result{n, rows}, err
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
	kept := filepath.Join(db.dir, fmt.Sprintf("_answer-%08x.csv", crc32.ChecksumIEEE([]byte(sql))))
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
