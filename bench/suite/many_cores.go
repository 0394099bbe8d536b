package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/internal/driver/control/journal"
)

const (
	manySlots = 64
	// sleepEvery is the number of lines for which the job sleeper sleeps once.
	sleepEvery = 25
)

// manyCores measures what 64 slots gain, and how evenly they share a join's hot key.
func manyCores(ctx context.Context, c Config) (rows []report.Row, err error) {
	lines := max(c.scaled(256_000)/(256*sleepEvery), 1) * 256 * sleepEvery
	dir, err := numberedLines(ctx, c, lines)
	if err == nil {
		err = build(ctx, c, c.Module, "./jobs/sleeper")
	}
	if err != nil {
		return nil, err
	}
	if rows, err = hotKey(ctx, c, dir); err != nil {
		return nil, err
	}
	// Each worker stands in for a machine with 4 cores and 512 MiB.
	l, err := startCluster(ctx, c, 3, 16, "--parallelism", number(manySlots/16), "--slots", number(manySlots/16), "--memory", "8GiB")
	if err != nil {
		return rows, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.benchPlugin(ctx, c, "sleeper")
	if err != nil {
		return rows, err
	}
	// One slot takes at least as long as all pauses, so these stand in for its time.
	total := time.Duration(c.scaled(300e9))
	for _, in := range []struct{ about, name string }{{"one text file", "lines.txt"}, {"256 files", "files"}, {"64 row groups", "lines.parquet"}} {
		args := func(when string, pause time.Duration) func(output string) []string {
			return inputOutput(filepath.Join(dir, in.name), "--work", when, "--every", number(sleepEvery), "--sleep", pause.String(),
				fmt.Sprint("--parquet=", filepath.Ext(in.name) == ".parquet"))
		}
		// A run without pauses is enough to warm up: it reads the input, and gives the workers the plugin.
		if _, err := l.run(ctx, l.contestant("", plugin, args("before", 0)).Args(filepath.Join(l.dir, "warm-"+in.name))...); err != nil {
			return rows, err
		}
		for _, when := range []string{"before", "after"} {
			wait(ctx, 2*time.Second) // for the workers to replace their spare executors
			job := args(when, total/time.Duration(lines/sleepEvery))
			more, err := timeOnly(ctx, c, contest.Contest{
				Name: fmt.Sprintf("%s, %v of sleep %s a shuffle", in.about, total, when), Rounds: 1, NoWarmUp: true, Judge: keysAndValues(),
				Contestants: []contest.Contestant{ // the last one runs first
					l.contestant("64 slots on 16 workers", plugin, job),
					{Name: "64 slots in one process", Program: c.bin("sleeper"), Args: job, Env: []string{"FLETCH_PARALLELISM=" + number(manySlots)}},
				},
			})
			if err != nil {
				return rows, err
			}
			for _, row := range slices.Backward(more) {
				row.Targets = []report.Target{report.AtLeast("speed of one slot", total.Seconds()/row.Seconds, 48, "times")}
				rows = append(rows, row)
			}
		}
	}
	return rows, nil
}

// numberedLines returns the directory with the inputs of sleeper.
func numberedLines(ctx context.Context, c Config, lines int64) (string, error) {
	dir, err := filepath.Abs(filepath.Join(c.data(), fmt.Sprint("numbered-", lines)))
	if _, missing := os.Stat(dir); err != nil || missing == nil {
		return dir, err
	}
	interpreter, err := installPython(ctx, c.Module)
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, interpreter, filepath.Join(c.Module, "python", "numbered.py"), dir+".new", number(lines))
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return dir, os.Rename(dir+".new", dir)
}

// hotKey compares the tasks of a join, of one input of which half the rows have the same key.
func hotKey(ctx context.Context, c Config, dir string) (rows []report.Row, err error) {
	log := filepath.Join(dir, "journal")
	for _, slots := range []int64{2, manySlots} {
		more, err := run(ctx, c, "a join with a hot key", 0, keysAndValues(), contest.Contestant{
			Name: fmt.Sprint(slots, " slots"), Program: c.bin("sleeper"), Args: inputOutput(filepath.Join(dir, "lines.txt"), "--work", "join"),
			Env: []string{"FLETCH_PARALLELISM=" + number(slots), "FLETCH_JOURNAL=" + log},
		})
		if err != nil {
			return rows, err
		}
		skew, err := largestTask(log)
		if err != nil {
			return rows, err
		}
		more[0].Targets = []report.Target{report.AtMost("rows of the largest task, to the mean", skew, 3, "times")}
		rows = append(rows, more...)
	}
	return rows, nil
}

// largestTask returns the most rows that a task of a job has read, divided by the mean of its stage.
func largestTask(log string) (ratio float64, err error) {
	f, err := os.Open(log)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	r, err := journal.Read(f, 10_000)
	if err != nil {
		return 0, err
	}
	tasks, sums := map[int]float64{}, map[int]float64{}
	for i := range r.Attempts {
		a := &r.Attempts[i]
		tasks[a.Stage]++
		sums[a.Stage] += float64(a.RowsIn)
	}
	for i := range r.Attempts {
		a := &r.Attempts[i]
		ratio = max(ratio, float64(a.RowsIn)*tasks[a.Stage]/max(sums[a.Stage], 1))
	}
	return ratio, nil
}
