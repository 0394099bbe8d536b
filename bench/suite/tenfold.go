package suite

import (
	"context"

	"fletch/bench/report"
)

// tenfoldMemory is the memory of both sizes in tenfold.
const tenfoldMemory = 512 << 20

// tenfold compares the job at scales 10 and 1, both in little memory. The large queries run once.
func (w workload) tenfold(ctx context.Context, c Config) ([]report.Row, error) {
	small, err := w.alone(ctx, c, 1)
	if err != nil {
		return small, err
	}
	c.Rounds = 1
	large, err := w.alone(ctx, c, 10)
	for i, r := range large {
		growth := report.AtMost("time of a tenth", r.Seconds/small[i].Seconds, 12, "times")
		large[i].Targets = []report.Target{growth, resident(r, tenfoldMemory)}
	}
	return large, err
}

// alone returns the job's row for each query, and their mean.
func (w workload) alone(ctx context.Context, c Config, scale float64) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, w, scale)
	if err != nil {
		return nil, err
	}
	db.name += " in " + memorySize(tenfoldMemory)
	own, err := db.entrant(c).prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	own.Env = withMemory(tenfoldMemory)
	results, err := db.ask(ctx, c, own)
	if err != nil {
		return results.rows(), err
	}
	return append(results.rows(), db.means(results)...), nil
}

// withMemory returns the environment that gives Fletch's jobs the given memory.
func withMemory(bytes int64) []string { return []string{"FLETCH_MEMORY=" + number(bytes)} }

// resident returns the target that a process stays within its budget, with an allowance for the runtime and the program.
func resident(r report.Row, budget int64) report.Target {
	bytes := budget*110/100 + 64<<20
	return report.AtMost("resident", r.PeakMB, float64(bytes/1e6), "MB")
}
