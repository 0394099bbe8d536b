package suite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"fletch/bench/report"
	"fletch/bench/tpch"
)

// editedJob is a job in which a number changes.
type editedJob struct {
	about      string
	job, file  string
	text       string // ends with the number
	args       func(output string) []string
	maxSeconds float64
}

// edit measures fletch run after a line of a job has changed: compiling, linking and running it.
func edit(ctx context.Context, c Config) (rows []report.Row, err error) {
	if err := build(ctx, c, c.Repository, "./cmd/fletch"); err != nil {
		return nil, err
	}
	c.Bytes = 1 // the smallest tables
	db, err := newDatabase(ctx, c, tpchWorkload, 1)
	if err != nil {
		return nil, err
	}
	for _, e := range []editedJob{
		{fmt.Sprintf("a package of %d queries", tpch.Queries), "tpch", "q16_22.go", "DecimalOf[money](300", inputOutput(db.dir, "--query", "18"), 8},
		{"one query with six joins and groups", "chain", "main.go", "const orders = 1000", func(output string) []string { return []string{output} }, 3},
	} {
		seconds, err := e.measure(ctx, c)
		if err != nil {
			return rows, err
		}
		rows = append(rows, report.Row{
			Benchmark: "change a line of " + e.about, Contestant: fletch, Seconds: seconds,
			Targets: []report.Target{report.AtMost("time", seconds, e.maxSeconds, "s")},
		})
	}
	return rows, nil
}

// measure returns the median of the times.
func (e editedJob) measure(ctx context.Context, c Config) (seconds float64, err error) {
	job := filepath.Join(c.Module, "jobs", e.job)
	source, err := os.ReadFile(filepath.Join(job, e.file))
	if err != nil {
		return 0, err
	}
	before, after, found := bytes.Cut(source, []byte(e.text))
	if !found {
		return 0, fmt.Errorf("%s of the job %s has no %q", e.file, e.job, e.text)
	}
	dir, err := os.MkdirTemp(c.Repository, e.job+"-") // a new directory, so that Go's build cache has no version of the job
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if dir, err = filepath.Abs(dir); err != nil {
		return 0, err
	}
	if err := os.CopyFS(dir, os.DirFS(job)); err != nil {
		return 0, err
	}
	var times []time.Duration
	for round := range 1 + c.Rounds {
		if err := os.WriteFile(filepath.Join(dir, e.file), fmt.Appendf(nil, "%s%s + %d%s", before, e.text, round, after), 0o666); err != nil {
			return 0, err
		}
		cmd := exec.CommandContext(ctx, c.bin("fletch"), append([]string{"run", dir}, e.args(filepath.Join(dir, fmt.Sprint("out-", round)))...)...)
		began := time.Now()
		if out, err := cmd.CombinedOutput(); err != nil {
			return 0, fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
		times = append(times, time.Since(began))
	}
	times = times[1:] // the first round compiles the engine, too
	slices.Sort(times)
	return times[len(times)/2].Seconds(), nil
}
