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
func duck(ctx context.Context, c Config, work, input, output string, flags ...string) error {
	cmd := exec.CommandContext(ctx, c.bin("duck"), append(inputOutput(input, flags...)(output), "--work", work)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
