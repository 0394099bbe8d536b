package suite

import (
	"context"
	"errors"
	"fmt"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/bench/tera"
)

// teraBytes is how much TeraSort sorts if the word count's text has 1 GB.
const teraBytes = 2e9

// teraSort compares Fletch's example with GNU sort, with the same memory. The example compares the first ten bytes of each line and GNU
// sort whole lines. The results are equal, because these bytes are random. Both end when the result is on the disk.
func teraSort(ctx context.Context, c Config) ([]report.Row, error) {
	file, bytes, err := lines(ctx, c, teraBytes)
	if err != nil {
		return nil, err
	}
	rows, err := compete(ctx, c, c.sorting(bytes), bytes, &contest.Same{}, gnuSorter(c, file), teraSorter(c, file))
	if err != nil {
		return nil, err
	}
	own := &rows[1]
	own.Targets = []report.Target{report.AtLeast("speed of GNU sort", own.Speed[gnuSort], 1.5, "times"), resident(*own, c.MemoryBytes)}
	return rows, nil
}

// sortInMemory compares Fletch with GNU sort and the peers, with so much memory that nothing has to be spilled. All compare whole lines.
func sortInMemory(ctx context.Context, c Config) ([]report.Row, error) {
	c.MemoryBytes = largeMemory
	file, bytes, err := lines(ctx, c, teraBytes/2)
	if err != nil {
		return nil, err
	}
	entrants := append([]entrant{gnuSorter(c, file)}, peers(c, "sort", file)...)
	rows, err := compete(ctx, c, c.sorting(bytes), bytes, &contest.Same{}, append(entrants, lineSorter(c, file))...)
	if err != nil {
		return nil, err
	}
	last, others := &rows[len(rows)-1], rows[:len(rows)-1]
	fastest := fastestOf(others).Contestant
	last.Targets = []report.Target{report.AtLeast("speed of "+fastest, last.Speed[fastest], 1.2, "times"), memoryTarget(*last, others)}
	return rows, nil
}

// linear shows that the time of a sort is proportional to its input, and that its memory is constant.
func linear(ctx context.Context, c Config) (rows []report.Row, err error) {
	for _, n := range []float64{0.5e9, 1e9, 2e9, 4e9, 8e9} {
		file, bytes, err := lines(ctx, c, n)
		if err != nil {
			return rows, err
		}
		more, err := compete(ctx, c, c.sorting(bytes), bytes, &contest.Sorted{Input: file}, teraSorter(c, file))
		if err != nil {
			return rows, err
		}
		own := more[0]
		own.Targets = []report.Target{resident(own, c.MemoryBytes)}
		if len(rows) > 0 {
			first := rows[0]
			own.Targets = append(own.Targets,
				report.AtMost("time per byte of "+first.Benchmark, first.Rate/own.Rate, 1.15, "times"),
				report.AtMost("its peak", own.PeakMB/first.PeakMB, 1.15, "times"))
		}
		rows = append(rows, own)
	}
	return rows, nil
}

// clusterTeraSort compares a cluster with one process that does the same work. The workers together have the same
// memory as the process.
func clusterTeraSort(ctx context.Context, c Config) (rows []report.Row, err error) {
	file, bytes, err := lines(ctx, c, teraBytes)
	if err != nil {
		return nil, err
	}
	own := teraSorter(c, file)
	if err := build(ctx, c, own.module, own.command); err != nil {
		return nil, err
	}
	const workers = 2
	l, err := startCluster(ctx, c, 3, workers, "--memory", number(c.MemoryBytes))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.plugin(ctx, c, "examples/terasort")
	if err != nil {
		return nil, err
	}
	rows, err = run(ctx, c, c.sorting(bytes), bytes, &contest.Same{},
		contest.Contestant{Name: embedded, Program: c.bin("terasort"), Args: own.args, Env: own.env},
		l.contestant(onCluster, plugin, own.args))
	if err != nil {
		return nil, err
	}
	rows[1].Targets = []report.Target{
		overhead(rows, 1.1), residentWorkers(rows[1], c.MemoryBytes, workers),
	}
	return rows, nil
}

// sorting returns the name of a benchmark that sorts.
func (c Config) sorting(bytes int64) string {
	return fmt.Sprintf("sort %s in %s", size(bytes), memorySize(c.MemoryBytes))
}

// gnuSorter is GNU sort with the configured memory.
func gnuSorter(c Config, file string) entrant {
	return entrant{name: gnuSort, module: c.Module, command: "./cmd/gnusort", args: inputOutput(file, "--memory", number(c.MemoryBytes)+"b")}
}

// teraSorter is the example that sorts lines by their first ten bytes, with the configured memory.
func teraSorter(c Config, file string) entrant {
	return entrant{name: fletch, module: c.Repository, command: "./examples/terasort", args: inputOutput(file), env: withMemory(c.MemoryBytes)}
}

// lineSorter is the job that sorts whole lines, with the configured memory.
func lineSorter(c Config, file string) entrant {
	return entrant{name: fletch, module: c.Module, command: "./jobs/sortlines", args: inputOutput(file), env: withMemory(c.MemoryBytes)}
}

// lines returns a file of lines to sort, and its size.
func lines(ctx context.Context, c Config, n float64) (file string, bytes int64, err error) {
	lines := c.scaled(n / tera.LineBytes)
	file, err = input(ctx, c, "lines", "--lines", number(lines))
	return file, lines * tera.LineBytes, err
}

// withMemory returns the environment that gives Fletch's jobs the given memory.
func withMemory(bytes int64) []string { return []string{"FLETCH_MEMORY=" + number(bytes)} }

// resident returns the target that a process stays within its budget, with an allowance for the runtime and the program.
func resident(r report.Row, budget int64) report.Target {
	return atMostResident(r, budget*110/100+64<<20)
}

// idleWorkerBytes is the memory of an idle worker's five processes, without the program's pages: the agent, two executors (one is
// a spare), and the init process of each executor's namespace.
const idleWorkerBytes = 32 << 20

// residentWorkers is resident for workers that share a budget.
func residentWorkers(r report.Row, budget, workers int64) report.Target {
	return atMostResident(r, budget*110/100+64<<20+workers*idleWorkerBytes)
}

func atMostResident(r report.Row, bytes int64) report.Target {
	return report.AtMost("resident", r.PeakMB, float64(bytes/1e5)/10, "MB")
}
