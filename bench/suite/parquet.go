package suite

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"fletch/bench/report"
)

// parquet lets Fletch and its peers answer questions about the same Parquet file, and copy six of its nine columns.
func parquet(ctx context.Context, c Config) (rows []report.Row, err error) {
	csv, err := input(ctx, c, "groupby", "--rows", number(c.scaled(10e6)), "--groups", number(min(100, c.scaled(10e6))))
	if err != nil {
		return nil, err
	}
	if err := build(ctx, c, c.Module, "./cmd/duck"); err != nil {
		return nil, err
	}
	file := strings.TrimSuffix(csv, ".csv") + ".parquet"
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		if err := duck(ctx, c, "convert", csv, file+".new"); err != nil {
			return nil, err
		}
		if err := os.Rename(file+".new", file); err != nil {
			return nil, err
		}
	}
	for i, q := range questions {
		if q.number == 2 || q.number == 4 {
			continue
		}
		more, err := groupByQuestion(ctx, c, i, file, " from Parquet")
		if err != nil {
			return rows, err
		}
		rows = append(rows, more...)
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

// sameRows is a Judge for directories of Parquet files. DuckDB reads them all, so it also shows that others can read
// what Fletch writes.
type sameRows struct {
	ctx    context.Context
	config Config
	want   string
}

func (s *sameRows) Check(result string) error {
	summary := filepath.Join(s.config.data(), "summary")
	if err := duck(s.ctx, s.config, "summary", result, summary); err != nil {
		return err
	}
	text, err := os.ReadFile(summary)
	if err := errors.Join(err, os.Remove(summary)); err != nil {
		return err
	}
	if s.want == "" {
		s.want = string(text)
	}
	if s.want != string(text) {
		return fmt.Errorf("%s has different rows from the first result: %q instead of %q", result, text, s.want)
	}
	return nil
}

// duck lets DuckDB do work that no contest measures.
func duck(ctx context.Context, c Config, work, input, output string) error {
	cmd := exec.CommandContext(ctx, c.bin("duck"), "--work", work, "--input", input, "--output", output)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
