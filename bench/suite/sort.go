package suite

import (
	"context"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/bench/tera"
)

// sortLines compares Fletch with the peers, with so much memory that nothing has to be spilled.
func sortLines(ctx context.Context, c Config) ([]report.Row, error) {
	t, err := sortTask(ctx, c)
	if err != nil {
		return nil, err
	}
	return t.againstPeers(ctx, c, bounds{duckdb: 0.83, polars: 0.83, datafusion: 0.83, base: 1})
}

func sortTask(ctx context.Context, c Config) (task, error) {
	lines := c.scaled(1e9 / tera.LineBytes)
	bytes := lines * tera.LineBytes
	file, err := input(ctx, c, "lines", "--lines", number(lines))
	return task{
		name: "sort " + size(bytes), work: "sort", job: "./jobs/sortlines", env: withMemory(4 << 30),
		input: file, bytes: bytes, judge: &contest.Same{},
	}, err
}
