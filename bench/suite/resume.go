package suite

import (
	"context"
	"errors"
	"fmt"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// checkpointed compares TeraSort with and without a checkpoint of its whole input. A third contestant shows what the disk alone takes to store
// and remove that much.
func checkpointed(ctx context.Context, c Config) ([]report.Row, error) {
	file, bytes, err := lines(ctx, c, teraBytes)
	if err != nil {
		return nil, err
	}
	plain, err := teraSorter(c, file).prepare(ctx, c)
	if err = errors.Join(err, build(ctx, c, c.Module, "./jobs/checkpoint")); err != nil {
		return nil, err
	}
	stored := contest.Contestant{Name: "with a checkpoint", Program: c.bin("checkpoint"), Args: plain.Args, Env: plain.Env}
	copied := contest.Contestant{Name: "between cp and rm", Program: "/bin/sh", Env: plain.Env, Args: func(output string) []string {
		const script = `cp --reflink=never "$1" "$2.copy" && "$0" --input "$2.copy" --output "$2" && rm "$2.copy"`
		return []string{"-c", script, plain.Program, file, output}
	}}
	rows, err := run(ctx, c, c.sorting(bytes), bytes, &contest.Same{}, plain, stored, copied)
	if err != nil {
		return nil, err
	}
	rows[1].Targets = []report.Target{report.AtMost("time without", rows[1].Seconds/rows[0].Seconds, 1.15, "times"), resident(rows[1], c.MemoryBytes)}
	return rows, nil
}

// iterate compares a loop with the same rounds unrolled, in one process and on a cluster. Rounds over a graph of one node show what a round costs.
func iterate(ctx context.Context, c Config) (rows []report.Row, err error) {
	if err := build(ctx, c, c.Module, "./jobs/rounds"); err != nil {
		return nil, err
	}
	l, err := startCluster(ctx, c, 3, 2)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.benchPlugin(ctx, c, "rounds")
	if err != nil {
		return nil, err
	}
	args := func(nodes, rounds int64, more ...string) func(string) []string {
		return func(output string) []string {
			return append([]string{"--nodes", number(nodes), "--rounds", number(rounds), "--output", output}, more...)
		}
	}
	const rounds = 20
	for _, nodes := range []int64{c.scaled(20e3), c.scaled(500e3)} {
		unrolled, loop := args(nodes, rounds, "--unrolled"), args(nodes, rounds)
		more, err := run(ctx, c, fmt.Sprintf("%d rounds over %s nodes", rounds, count(nodes)), 0, keysAndValues(),
			contest.Contestant{Name: embedded + ", unrolled", Program: c.bin("rounds"), Args: unrolled},
			contest.Contestant{Name: embedded, Program: c.bin("rounds"), Args: loop},
			l.contestant(onCluster+", unrolled", plugin, unrolled), l.contestant(onCluster, plugin, loop))
		if err != nil {
			return rows, err
		}
		for i := 1; i < len(more); i += 2 {
			more[i].Targets = []report.Target{report.AtMost("time unrolled", more[i].Seconds/more[i-1].Seconds, 1.15, "times")}
		}
		rows = append(rows, more...)
	}
	empty := c.scaled(200)
	more, err := run(ctx, c, count(empty)+" empty rounds", 0, keysAndValues(), l.contestant(onCluster, plugin, args(1, empty)))
	if err != nil {
		return rows, err
	}
	more[0].Targets = []report.Target{report.AtMost("a round", 1e3*more[0].Seconds/float64(empty), 50, "ms")}
	return append(rows, more...), nil
}
