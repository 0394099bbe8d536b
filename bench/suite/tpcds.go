package suite

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"

	"fletch/bench/tpcds"
)

var tpcdsWorkload = workload{
	title: "TPC-DS", queries: tpcds.Set, generate: generateTPCDS,
	floats: []string{"avg_quantity", "avg_list_price", "avg_coupon", "avg_price", "margin", "class_share"},
	jobs:   withAndWithoutNewOperators("./jobs/tpcds"),
}

// generateTPCDS makes the tables with DuckDB's extension tpcds.
func generateTPCDS(ctx context.Context, c Config, scale, dir string) error {
	interpreter, err := installPython(ctx, c.Module)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, interpreter, filepath.Join(c.Module, "python", "make_tpcds.py"), scale, dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
