package suite

import (
	"context"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// question is a question of db-benchmark.
type question struct {
	about   string
	columns string // of the result
	floats  string // the columns that may differ in their last digits, or in how they are printed
	with    string // the table that a join reads besides x
}

// groupBys and joins have the questions in the order of their numbers, which start at 1.
var groupBys = []question{
	{about: "sum v1 by id1", columns: "key value"},
	{about: "sum v1 by id1, id2", columns: "id1 id2 value"},
	{about: "sum v1, mean v3 by id3", columns: "key v1 v3", floats: "v3"},
	{about: "mean v1 to v3 by id4", columns: "key v1 v2 v3", floats: "v1 v2 v3"},
	{about: "sum v1 to v3 by id6", columns: "key v1 v2 v3", floats: "v3"},
	{about: "median, deviation of v3 by id4, id5", columns: "id4 id5 median_v3 sd_v3", floats: "median_v3 sd_v3"},
	{about: "max v1 - min v2 by id3", columns: "key value"},
	{about: "largest two v3 by id6", columns: "key value", floats: "value"},
	{about: "correlation of v1, v2 by id2, id4", columns: "id2 id4 r2", floats: "r2"},
	{about: "sum v3, count by id1 to id6", columns: "id1 id2 id3 id4 id5 id6 v3 count", floats: "v3"},
}

const xColumns = "id1 id2 id3 id4 id5 id6 v1 "

var joins = []question{
	{"small inner on int", xColumns + "y_id4 v2", "v1 v2", "small"},
	{"medium inner on int", xColumns + "y_id1 y_id4 y_id5 v2", "v1 v2", "medium"},
	{"medium outer on int", xColumns + "y_id1 y_id4 y_id5 v2", "v1 v2", "medium"},
	{"medium inner on string", xColumns + "y_id1 y_id2 y_id4 v2", "v1 v2", "medium"},
	{"big inner on int", xColumns + "y_id1 y_id2 y_id4 y_id5 y_id6 v2", "v1 v2", "big"},
}

func (q question) judge() *contest.Rows {
	return &contest.Rows{Header: strings.Fields(q.columns), Floats: strings.Fields(q.floats)}
}

// format is the format of the tables that the contestants read. All write CSV files to the disk.
type format string

const (
	fromCSV     format = "CSV"
	fromParquet format = "Parquet"
)

// table returns the file of one of db-benchmark's tables.
func (f format) table(ctx context.Context, c Config, kind string) (string, error) {
	rows := c.scaled(10e6)
	flags := []string{"--rows", number(rows), "--medium", number(c.scaled(10e3))}
	if kind == "groupby" {
		// In a small table, too, a group of two keys has enough rows for a deviation and a correlation.
		flags = []string{"--rows", number(rows), "--groups", number(min(100, max(1, int64(math.Sqrt(float64(rows/100))))))}
	}
	file, err := input(ctx, c, kind, flags...)
	if err != nil || f == fromCSV {
		return file, err
	}
	return toParquet(ctx, c, file)
}

// groupBy lets Fletch and its peers answer the group-by questions.
func (f format) groupBy(ctx context.Context, c Config) ([]report.Row, error) {
	return inTurn(ctx, c, each(groupBys, f.groupByNumber)...)
}

// join lets Fletch and its peers answer the join questions.
func (f format) join(ctx context.Context, c Config) ([]report.Row, error) {
	return inTurn(ctx, c, each(joins, f.joinNumber)...)
}

func each(questions []question, numbered func(int) measurement) (all []measurement) {
	for i := range questions {
		all = append(all, numbered(i+1))
	}
	return all
}

func (f format) groupByNumber(n int) measurement {
	return func(ctx context.Context, c Config) ([]report.Row, error) {
		file, err := f.table(ctx, c, "groupby")
		if err != nil {
			return nil, err
		}
		q := groupBys[n-1]
		return query(ctx, c, fmt.Sprintf("q%d from %s: %s", n, f, q.about), q.judge(), "groupby", file, "--question", strconv.Itoa(n))
	}
}

func (f format) joinNumber(n int) measurement {
	return func(ctx context.Context, c Config) ([]report.Row, error) {
		q := joins[n-1]
		x, err := f.table(ctx, c, "x")
		if err != nil {
			return nil, err
		}
		y, err := f.table(ctx, c, q.with)
		if err != nil {
			return nil, err
		}
		// Checking one of these results takes longer than making it, so only those of the warm-up are checked.
		judge := &firstResults{judge: q.judge(), left: 1 + len(peers(c, "join", x))}
		return query(ctx, c, fmt.Sprintf("join %d from %s: %s", n, f, q.about), judge, "join", x, "--with", y, "--question", strconv.Itoa(n))
	}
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

// query lets a job and its peers do the same work on a file, with the same flags.
func query(ctx context.Context, c Config, name string, judge contest.Judge, job, file string, flags ...string) ([]report.Row, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	own := entrant{name: fletch, module: c.Module, command: "./jobs/" + job, args: inputOutput(file, flags...)}
	rows, err := compete(ctx, c, name, info.Size(), judge, append(peers(c, job, file, flags...), own)...)
	if err != nil {
		return nil, err
	}
	last := &rows[len(rows)-1]
	last.Targets = []report.Target{report.AtMost("time of "+duckdb, 1/last.Speed[duckdb], 1, "times"), memoryTarget(*last, rows[:len(rows)-1])}
	if job == "join" {
		last.Targets = peerTargets(rows)
	}
	return rows, nil
}
