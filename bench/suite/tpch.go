package suite

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"path/filepath"

	"fletch/bench/report"
	"fletch/bench/tpch"
)

var tpchWorkload = workload{
	title: "TPC-H", queries: tpch.Set, generate: generateTPCH,
	floats: []string{"avg_qty", "avg_price", "avg_disc", "mkt_share", "promo_revenue", "avg_yearly"},
	jobs: []queryJob{
		{name: fletch, command: "./jobs/tpch", mean: map[string]float64{duckdb: 1, polars: 1.15}, worst: 2},
		{name: fletch + " 1.7 operators", command: "./jobs/tpch17", mean: map[string]float64{duckdb: 1.5}},
	},
}

// tpchMemory is the memory at the large scale.
const tpchMemory = 512 << 20

// tpchLarge shows that ten times the data needs no more than ten times the time, and no more memory than is given.
func tpchLarge(ctx context.Context, c Config) ([]report.Row, error) {
	const factor = 10
	var scales [2][]report.Row
	for i, scale := range []float64{1, factor} {
		db, err := newDatabase(ctx, c, tpchWorkload, scale)
		if err != nil {
			return nil, err
		}
		db.name += " in " + memorySize(tpchMemory)
		job := tpchWorkload.jobs[0]
		own, err := entrant{name: job.name, module: c.Module, command: job.command, args: inputOutput(db.dir), env: withMemory(tpchMemory)}.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		rows, err := db.ask(ctx, c, own)
		if err != nil {
			return rows, err
		}
		scales[i] = append(rows, db.means(rows)...)
	}
	small, large := scales[0], scales[1]
	for i, r := range large {
		large[i].Targets = []report.Target{report.AtMost("time of a tenth", r.Seconds/small[i].Seconds, factor, "times"), resident(r, tpchMemory)}
	}
	return large, nil
}

// tpchCluster compares a cluster with one process that answers the same queries.
func tpchCluster(ctx context.Context, c Config) (rows []report.Row, err error) {
	db, err := newDatabase(ctx, c, tpchWorkload, 1)
	if err != nil {
		return nil, err
	}
	own, err := entrant{name: embedded, module: c.Module, command: tpchWorkload.jobs[0].command, args: inputOutput(db.dir)}.prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	l, err := startCluster(ctx, c, 3, 2)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.benchPlugin(ctx, c, path.Base(tpchWorkload.jobs[0].command))
	if err != nil {
		return nil, err
	}
	if rows, err = db.ask(ctx, c, own, l.contestant(onCluster, plugin, own.Args)); err != nil {
		return rows, err
	}
	means := db.means(rows)
	means[1].Notes = []string{fmt.Sprintf("%.2f times the time of %s", means[1].Seconds/means[0].Seconds, embedded)}
	return append(rows, means...), nil
}

// generateTPCH makes the tables with tpchgen-cli.
func generateTPCH(ctx context.Context, c Config, scale, dir string) error {
	interpreter, err := installPython(ctx, c.Module)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(interpreter), "tpchgen-cli"), "parquet", "--scale-factor", scale, "--output-dir", dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
