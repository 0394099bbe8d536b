package suite

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// largeJoin lets Fletch and the peers answer the question of package dbbench.
func largeJoin(ctx context.Context, c Config) ([]report.Row, error) {
	x, err := joinTable(ctx, c, "x")
	if err != nil {
		return nil, err
	}
	y, err := joinTable(ctx, c, "big")
	if err != nil {
		return nil, err
	}
	rows := &contest.Rows{
		Header: strings.Fields("id1 id2 id3 id4 id5 id6 v1 y_id1 y_id2 y_id4 y_id5 y_id6 v2"),
		Floats: []string{"v1", "v2"},
	}
	// Checking a result takes longer than making it, so only those of the warm-up are checked.
	judge := &firstResults{judge: rows, left: len(allPeers) + 1}
	if c.Base != "" {
		judge.left++
	}
	t := task{
		name: "join of " + count(c.scaled(10e6)) + " rows", work: "join", job: "./jobs/join",
		input: x, flags: []string{"--with", y}, judge: judge,
	}
	return t.againstPeers(ctx, c, bounds{duckdb: 1, polars: 1, datafusion: 1, base: 1})
}

// joinTable returns the Parquet file that DuckDB makes of one of the tables.
func joinTable(ctx context.Context, c Config, kind string) (string, error) {
	csv, err := input(ctx, c, kind, "--rows", number(c.scaled(10e6)), "--medium", number(c.scaled(10e3)))
	if err != nil {
		return "", err
	}
	file := strings.TrimSuffix(csv, ".csv") + ".parquet"
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		return file, err
	}
	if err := build(ctx, c, c.Module, "./cmd/duck"); err != nil {
		return "", err
	}
	if err := duck(ctx, c, "convert", csv, file+".new"); err != nil {
		return "", err
	}
	return file, os.Rename(file+".new", file)
}

// firstResults is a Judge that shows only the first results to another one.
type firstResults struct {
	judge contest.Judge
	left  int
}

func (f *firstResults) Check(result string) error {
	if f.left == 0 {
		return nil
	}
	f.left--
	return f.judge.Check(result)
}
