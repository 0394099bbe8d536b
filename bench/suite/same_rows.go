package suite

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"

	"fletch/bench/contest"
)

// sameRows is a Judge for directories of Parquet files. DuckDB reads them all, so it also shows that others can read
// what Fletch writes.
type sameRows struct {
	ctx    context.Context
	config Config
	floats []string // the columns whose last digits may differ
	want   string   // the file with the right summary
}

// Check compares the summary of a result with the wanted one.
func (s *sameRows) Check(result string) error {
	summary, err := s.summarize(result)
	if err != nil {
		return err
	}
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
	return runCommand(cmd)
}
