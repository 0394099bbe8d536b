package suite

import (
	"context"
	"errors"
	"path"

	"fletch/bench/report"
)

// tenfold compares the first job at scales 10 and 1, both in 512 MiB. bound is the target for the ratio of the times.
func (w workload) tenfold(bound float64) measurement {
	const budget = 512 << 20
	return func(ctx context.Context, c Config) ([]report.Row, error) {
		small, err := w.alone(ctx, c, 1, budget)
		if err != nil {
			return small, err
		}
		large, err := w.alone(ctx, c, 10, budget)
		for i, r := range large {
			growth := report.AtMost("time of a tenth", r.Seconds/small[i].Seconds, bound, "times")
			large[i].Targets = []report.Target{growth, resident(r, budget)}
		}
		return large, err
	}
}

// alone returns the first job's row for each query, and their mean.
func (w workload) alone(ctx context.Context, c Config, scale float64, budget int64) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, w, scale)
	if err != nil {
		return nil, err
	}
	db.name += " in " + memorySize(budget)
	own, err := w.jobs[0].entrant(c, db).prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	own.Env = withMemory(budget)
	rows, err := db.ask(ctx, c, own)
	if err != nil {
		return rows, err
	}
	return append(rows, db.means(rows)...), nil
}

// clustered compares the first job on a local cluster with the same in one process. bound is the target for the ratio
// of the mean times, or 0 for none.
func (w workload) clustered(scale, bound float64) measurement {
	return func(ctx context.Context, c Config) (rows []report.Row, err error) {
		db, err := newDatabase(ctx, c, w, scale)
		if err != nil {
			return nil, err
		}
		own, err := w.jobs[0].entrant(c, db).prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		own.Name = embedded
		l, err := startFittedCluster(ctx, c)
		if err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, l.stop()) }()
		plugin, err := l.benchPlugin(ctx, c, path.Base(w.jobs[0].command))
		if err != nil {
			return nil, err
		}
		cluster := l.contestant(onCluster, plugin, own.Args)
		cluster.Servers = nil // measuring their memory would take another round
		if rows, err = db.ask(ctx, c, own, cluster); err != nil {
			return rows, err
		}
		for i := 1; i < len(rows); i += 2 {
			rows[i].PeakMB = 0 // it is that of the client
			addTimeRatio(&rows[i], embedded, 1/rows[i].Speed[embedded], 0)
		}
		means := db.means(rows)
		addTimeRatio(&means[1], embedded, means[1].Seconds/means[0].Seconds, bound)
		return append(rows, means...), nil
	}
}
