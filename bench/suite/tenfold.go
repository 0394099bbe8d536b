package suite

import (
	"context"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// tenfoldMemory is the memory of both sizes in tenfold.
const tenfoldMemory = 512 << 20

// tenfold compares the job at scales 10 and 1, both in little memory. The large queries run once, each directly before
// its small one, because a machine's speed drifts.
func (w workload) tenfold(ctx context.Context, c Config) ([]report.Row, error) {
	small, err := w.inLittleMemory(ctx, c, 1)
	if err != nil {
		return nil, err
	}
	large, err := w.inLittleMemory(ctx, c, 10)
	if err != nil {
		return nil, err
	}
	if err := build(ctx, c, c.Module, "./cmd/duck"); err != nil {
		return nil, err
	}
	once := c
	once.Rounds = 1
	var smallResults, largeResults results
	for _, n := range w.queries.Numbers() {
		l, err := large.askOne(ctx, once, n, large.own)
		if err != nil {
			return largeResults.rows(), err
		}
		s, err := small.askOne(ctx, c, n, small.own)
		if err != nil {
			return largeResults.rows(), err
		}
		smallResults = append(smallResults, s)
		largeResults = append(largeResults, l)
	}
	tenths := append(smallResults.rows(), small.means(smallResults)...)
	rows := append(largeResults.rows(), large.means(largeResults)...)
	for i, r := range rows {
		growth := report.AtMost("time of a tenth", r.Seconds/tenths[i].Seconds, 12, "times")
		rows[i].Targets = []report.Target{growth, resident(r, tenfoldMemory)}
	}
	return rows, nil
}

// limitedJob is a database, and the job that answers its queries in tenfoldMemory.
type limitedJob struct {
	database
	own contest.Contestant
}

func (w workload) inLittleMemory(ctx context.Context, c Config, scale float64) (limitedJob, error) {
	db, err := newDatabase(ctx, c, w, scale)
	if err != nil {
		return limitedJob{}, err
	}
	db.name += " in " + memorySize(tenfoldMemory)
	own, err := db.entrant(c).prepare(ctx, c)
	own.Env = withMemory(tenfoldMemory)
	return limitedJob{db, own}, err
}

// withMemory returns the environment that gives Fletch's jobs the given memory.
func withMemory(bytes int64) []string { return []string{"FLETCH_MEMORY=" + number(bytes)} }

// resident returns the target that a process stays within its budget, with an allowance for the runtime and the program.
func resident(r report.Row, budget int64) report.Target {
	bytes := budget*110/100 + 64<<20
	return report.AtMost("resident", r.PeakMB, float64(bytes/1e6), "MB")
}
