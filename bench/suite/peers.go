package suite

import (
	"cmp"
	"slices"

	"fletch/bench/report"
)

// peers returns the engines that a user could take instead of Fletch. All do the same work with the same flags.
//
// Starting DuckDB or Python takes longer than many queries, so each peer reports the time from when it is ready for a
// query until the result is on the disk. Fletch starts in a few milliseconds, and is timed as a whole process.
func peers(c Config, work, input string, flags ...string) []entrant {
	args := inputOutput(input, append(flags, "--work", work)...)
	with := func(engine string) func(output string) []string {
		return func(output string) []string { return append(args(output), "--engine", engine) }
	}
	return []entrant{
		{name: duckdb, module: c.Module, command: "./cmd/duck", args: args, reportsTime: true},
		{name: polars, module: c.Module, command: "./python/run.py", args: with(polars), reportsTime: true},
		{name: datafusion, module: c.Module, command: "./python/run.py", args: with(datafusion), reportsTime: true},
	}
}

// isPeer reports whether a contestant is a program that a user could take instead of Fletch.
func isPeer(name string) bool {
	return slices.Contains([]string{duckdb, polars, datafusion, spark, daft, datatrove, pyIceberg, deltaRS, gnuSort}, name)
}

// peerTargets returns the targets that the last row is as fast as the fastest of the others, and that it needs as
// little memory as the one that needs the least.
func peerTargets(rows []report.Row) []report.Target {
	own, others := rows[len(rows)-1], rows[:len(rows)-1]
	fastest := fastestOf(others)
	return []report.Target{report.AtMost("time of "+fastest.Contestant, own.Seconds/fastest.Seconds, 1, "times"), memoryTarget(own, others)}
}

// memoryTarget returns the target that a row needs no more memory than any of the others.
func memoryTarget(own report.Row, others []report.Row) report.Target {
	least := slices.MinFunc(others, func(a, b report.Row) int { return cmp.Compare(a.PeakMB, b.PeakMB) })
	return report.AtMost("peak of "+least.Contestant, own.PeakMB/least.PeakMB, 1, "times")
}

func fastestOf(rows []report.Row) report.Row {
	return slices.MinFunc(rows, func(a, b report.Row) int { return cmp.Compare(a.Seconds, b.Seconds) })
}
