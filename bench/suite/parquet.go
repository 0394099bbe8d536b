package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// parquet lets Fletch and its peers answer the group-by questions from a Parquet file, and copy six of its nine columns.
func parquet(ctx context.Context, c Config) ([]report.Row, error) {
	rows, err := fromParquet.groupBy(ctx, c)
	if err != nil {
		return rows, err
	}
	file, err := fromParquet.table(ctx, c, "groupby")
	if err != nil {
		return rows, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return rows, err
	}
	own := entrant{name: fletch, module: c.Module, command: "./jobs/columns", args: inputOutput(file)}
	name := fmt.Sprintf("copy six columns of %s rows", count(c.scaled(10e6)))
	more, err := compete(ctx, c, name, info.Size(), &sameRows{ctx: ctx, config: c}, append(peers(c, "columns", file), own)...)
	if err != nil {
		return rows, err
	}
	more[len(more)-1].Targets = peerTargets(more)
	return append(rows, more...), nil
}

// toParquet returns the Parquet file that DuckDB makes of a CSV file.
func toParquet(ctx context.Context, c Config, csv string) (string, error) {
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

// sameRows is a Judge for directories of Parquet files. DuckDB reads them all, so it also shows that others can read
// what Fletch writes.
type sameRows struct {
	ctx    context.Context
	config Config
	floats []string // the columns whose last digits may differ
	want   string   // the file with the right summary; if empty, that of the first result
}

// Check compares the summary of a result with the wanted one.
func (s *sameRows) Check(result string) error {
	summary, err := s.summarize(result)
	if err != nil {
		return err
	}
	s.want = cmp.Or(s.want, summary)
	return contest.Answer{Want: s.want, Floats: []string{"floats"}}.Check(summary)
}

// summarize adds a summary to the directory of a result, and returns its file.
func (s *sameRows) summarize(result string) (string, error) {
	summary := filepath.Join(result, "_summary.csv")
	return summary, duck(s.ctx, s.config, "summary", result, summary, "--floats", strings.Join(s.floats, ","))
}

// duck lets DuckDB do work that no contest measures.
func duck(ctx context.Context, c Config, work, input, output string, flags ...string) error {
	cmd := exec.CommandContext(ctx, c.bin("duck"), append(inputOutput(input, flags...)(output), "--work", work)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
