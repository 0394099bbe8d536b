package suite

import (
	"context"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// task is the work of a benchmark that has a single contest.
type task struct {
	name  string
	work  string   // the peers' flag --work
	job   string   // the command of Fletch's job
	env   []string // of the job
	input string
	flags []string // of all contestants, besides --input and --output
	bytes int64    // of the input
	judge contest.Judge
}

func (t task) entrant(c Config) entrant {
	return entrant{name: fletch, module: c.Module, command: t.job, args: inputOutput(t.input, t.flags...), env: t.env}
}

// againstPeers lets all peers and Fletch do the work.
func (t task) againstPeers(ctx context.Context, c Config, b bounds) ([]report.Row, error) {
	contestants, err := prepareAll(ctx, c, append(opponents(c, allPeers, t.work, t.input, t.flags...), t.entrant(c))...)
	if err != nil {
		return nil, err
	}
	return t.run(ctx, c, b, contestants...)
}

// run compares Fletch, which is the last contestant, with the others.
func (t task) run(ctx context.Context, c Config, b bounds, contestants ...contest.Contestant) ([]report.Row, error) {
	rows, err := run(ctx, c, t.name, t.bytes, t.judge, contestants...)
	if err != nil {
		return nil, err
	}
	compare(rows, b)
	compareMemory(rows)
	return rows, nil
}
