package suite

import (
	"context"
	"os/exec"
	"path/filepath"

	"fletch/bench/tpch"
)

var tpchWorkload = workload{
	title: "TPC-H", queries: tpch.Set, generate: generateTPCH,
	floats:    []string{"avg_qty", "avg_price", "avg_disc", "mkt_share", "promo_revenue", "avg_yearly"},
	job:       "./jobs/tpch",
	opponents: allPeers,
	mean:      bounds{duckdb: 1, polars: 1.15},
	worst:     bounds{duckdb: 2},
}

// generateTPCH makes the tables with tpchgen-cli.
func generateTPCH(ctx context.Context, c Config, scale, dir string) error {
	interpreter, err := installPython(ctx, c.Module)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(interpreter), "tpchgen-cli"), "parquet", "--scale-factor", scale, "--output-dir", dir)
	return runCommand(cmd)
}
