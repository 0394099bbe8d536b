package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// idsPerFile is ROWS_PER_FILE of make_tables.py.
const idsPerFile = 1_000_000

// tablePlanning measures --explain for tables of many files. The condition is not on the partitions, so it needs every file's statistics.
// The peers only list the files, and report the time after their imports.
func tablePlanning(ctx context.Context, c Config) (rows []report.Row, err error) {
	files := max(200, c.scaled(100_000))
	dir := filepath.Join(c.data(), "planning-"+number(files))
	interpreter, err := installTableWriters(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(makeTables(ctx, c, "planning", dir, number(files)), build(ctx, c, c.Module, "./jobs/table")); err != nil {
		return nil, err
	}
	for _, table := range []struct{ name, format, peer string }{{"Iceberg", "iceberg", pyIceberg}, {"Delta Lake", "delta", deltaRS}} {
		for _, selected := range []int64{files, files / 100} {
			flags := []string{"--format", table.format}
			if selected < files {
				flags = append(flags, "--below", number(selected*idsPerFile))
			}
			args := inputOutput(filepath.Join(dir, table.format), flags...)
			pair, err := run(ctx, c, fmt.Sprintf("plan %s of %s files, %s", count(selected), count(files), table.name), 0, plannedFiles(selected),
				contest.Contestant{Name: table.peer, Program: interpreter, ReportsTime: true, Args: func(output string) []string {
					return append([]string{filepath.Join(c.Module, "python", "plan_table.py")}, args(output)...)
				}},
				contest.Contestant{Name: fletch, Program: "sh", Env: []string{"FLETCH_EXPLAIN=1"}, Args: func(output string) []string {
					return append([]string{"-c", `exec "$@" >"$0"`, output, c.bin("table")}, args(output+"-ids")...)
				}})
			if err != nil {
				return rows, err
			}
			pair[1].Targets = []report.Target{report.AtMost("time", pair[1].Seconds, 5, "s"), atMostResident(pair[1], 256<<20)}
			rows = append(rows, pair...)
		}
	}
	return rows, nil
}

// plannedFiles is a judge that accepts a text which names this number of files.
type plannedFiles int64

func (n plannedFiles) Check(result string) error {
	text, err := os.ReadFile(result)
	if err == nil && !regexp.MustCompile(fmt.Sprintf(`\b%d files`, n)).MatchString(strings.ReplaceAll(string(text), ",", "")) {
		err = fmt.Errorf("the plan does not have %d files:\n%s", n, text)
	}
	return err
}
