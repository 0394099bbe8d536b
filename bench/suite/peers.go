package suite

import (
	"cmp"
	"fmt"
	"slices"

	"fletch/bench/report"
)

// allPeers are the engines that take part in most contests.
var allPeers = []string{duckdb, polars, datafusion}

// isPeer reports whether a contestant is an engine that a user could take instead of Fletch.
func isPeer(name string) bool { return name == spark || slices.Contains(allPeers, name) }

// opponents returns the named programs, which all do the same work with the same flags.
//
// Starting DuckDB or Python takes longer than many queries, so each peer reports the time from when it is ready for a
// query until the result is on the disk. Go programs start in a few milliseconds, and are timed as whole processes.
func opponents(c Config, names []string, work, input string, flags ...string) (all []entrant) {
	for _, name := range names {
		switch name {
		case plain:
			all = append(all, entrant{name: plain, module: c.Module, command: "./cmd/plain", args: inputOutput(input)})
		case duckdb:
			args := inputOutput(input, slices.Concat(flags, []string{"--work", work})...)
			all = append(all, entrant{name: duckdb, module: c.Module, command: "./cmd/duck", args: args, reportsTime: true})
		default:
			all = append(all, inPython(c, name, work, input, flags...))
		}
	}
	return all
}

// inPython returns a peer that python/run.py runs.
func inPython(c Config, engine, work, input string, flags ...string) entrant {
	args := inputOutput(input, slices.Concat(flags, []string{"--work", work, "--engine", engine})...)
	return entrant{name: engine, module: c.Module, command: "./python/run.py", args: args, reportsTime: true}
}

// bounds has targets for Fletch's time divided by that of other contestants, by their names.
type bounds map[string]float64

// compare adds the last row's time divided by that of each other row: as a target if it has a bound, else as a note.
func compare(rows []report.Row, b bounds) {
	own := &rows[len(rows)-1]
	for _, other := range rows[:len(rows)-1] {
		name := other.Contestant
		ratio := 1 / own.Speed[name]
		if b[name] > 0 {
			own.Targets = append(own.Targets, report.AtMost("time of "+name, ratio, b[name], "times"))
		} else {
			own.Notes = append(own.Notes, fmt.Sprintf("%.2f times the time of %s", ratio, name))
		}
	}
}

// compareMemory adds the target that the last row needs no more memory than any peer.
func compareMemory(rows []report.Row) {
	own := &rows[len(rows)-1]
	peers := slices.DeleteFunc(slices.Clone(rows), func(r report.Row) bool { return !r.Peer })
	least := slices.MinFunc(peers, func(a, b report.Row) int { return cmp.Compare(a.PeakMB, b.PeakMB) })
	own.Targets = append(own.Targets, report.AtMost("peak of "+least.Contestant, own.PeakMB/least.PeakMB, 1, "times"))
}
