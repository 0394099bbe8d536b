package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"fletch/bench/report"
)

// editedLine is the line of the job chain that changes.
const editedLine = "const orders = 1000"

// edit measures fletch run after a line of a job has changed: compiling, linking and running it.
func edit(ctx context.Context, c Config) (rows []report.Row, err error) {
	if err := build(ctx, c, c.Repository, "./cmd/fletch"); err != nil {
		return nil, err
	}
	source, err := os.ReadFile(filepath.Join(c.Module, "jobs", "chain", "main.go"))
	if err != nil {
		return nil, err
	}
	before, after, found := strings.Cut(string(source), editedLine)
	if !found {
		return nil, fmt.Errorf("the job chain has no line %q", editedLine)
	}
	dir, err := os.MkdirTemp(c.Repository, "chain-") // a new directory, so that Go's build cache has no version of the job
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	var times []time.Duration
	for round := range 1 + c.Rounds {
		if err := os.WriteFile(filepath.Join(dir, "main.go"), fmt.Appendf(nil, "%s%s + %d%s", before, editedLine, round, after), 0o666); err != nil {
			return nil, err
		}
		cmd := exec.CommandContext(ctx, c.bin("fletch"), "run", dir, filepath.Join(dir, fmt.Sprint("out-", round)))
		began := time.Now()
		if out, err := cmd.CombinedOutput(); err != nil {
			return nil, fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
		times = append(times, time.Since(began))
	}
	times = times[1:] // the first round compiles the engine, too
	slices.Sort(times)
	median := times[len(times)/2].Seconds()
	return []report.Row{{
		Benchmark: "change a line of a job with six joins and groups", Contestant: fletch, Seconds: median,
		Targets: []report.Target{report.AtMost("time", median, 4, "s")},
	}}, nil
}
