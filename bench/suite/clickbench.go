package suite

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"fletch/bench/clickbench"
)

var clickBenchWorkload = workload{
	title: "ClickBench", queries: clickbench.Set, generate: generateHits,
	floats:    []string{"mean"},
	job:       "./jobs/clickbench",
	opponents: allPeers,
	mean:      bounds{duckdb: 0.8, polars: 1.25},
	worst:     bounds{duckdb: 1.5},
}

// generateHits lets DuckDB write the table, so that its encodings are not chosen by Fletch.
func generateHits(ctx context.Context, c Config, scale, dir string) error {
	factor, err := strconv.ParseFloat(scale, 64)
	if err != nil {
		return err
	}
	if err := build(ctx, c, c.Module, "./cmd/duck"); err != nil {
		return err
	}
	lines, err := input(ctx, c, "hits", "--rows", number(int64(factor*clickbench.Rows)))
	if err != nil {
		return err
	}
	return errors.Join(duck(ctx, c, "hits", lines, filepath.Join(dir, "hits.parquet")), os.Remove(lines))
}
