package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// The last release without ledgers.
const (
	release19       = "Fletch 1.9"
	release19Commit = "d64a6445"
)

// ledgerCost times one more run of the example ingest after a long history, with this version and with 1.9.
func ledgerCost(ctx context.Context, c Config) (rows []report.Row, _ error) {
	if err := errors.Join(build(ctx, c, c.Repository, "./examples/ingest"), buildIngest19(ctx, c)); err != nil {
		return nil, err
	}
	for _, h := range []history{
		{runs: c.scaled(2999), filesPerRun: arrivals, bound: 1.2},
		{runs: 10, filesPerRun: c.scaled(100_000), bound: 1},
	} {
		h.dir = filepath.Join(c.data(), fmt.Sprintf("ledger-%dx%d", h.runs, h.filesPerRun))
		h.programs = []string{c.bin("ingest-1.9"), c.bin("ingest")}
		measured, err := h.measure(ctx, c)
		if err != nil {
			return nil, err
		}
		rows = append(rows, measured...)
	}
	return rows, nil
}

func buildIngest19(ctx context.Context, c Config) (err error) {
	program, err := filepath.Abs(c.bin("ingest-1.9"))
	if err != nil {
		return err
	}
	source, err := os.MkdirTemp("", "fletch-1.9-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(source)) }()
	extract := exec.CommandContext(ctx, "sh", "-c", `git archive "$0" | tar -x -C "$1"`, release19Commit, source)
	extract.Dir = c.Repository
	if out, err := extract.CombinedOutput(); err != nil {
		return fmt.Errorf("extract commit %s, which a shallow clone lacks: %w\n%s", release19Commit, err, out)
	}
	_, err = goRun(ctx, source, "build", "-o", program, "./examples/ingest")
	return err
}

// history is a series of named runs over one input. Each program has written an output of its own.
type history struct {
	runs, filesPerRun int64
	bound             float64 // of the ratio of the times
	dir               string
	programs          []string
}

func (h history) input() string                { return filepath.Join(h.dir, "in") }
func (h history) output(program string) string { return filepath.Join(h.dir, filepath.Base(program)) }

func (h history) measure(ctx context.Context, c Config) ([]report.Row, error) {
	files := h.runs * h.filesPerRun
	name := fmt.Sprintf("run %s, beside %s files", count(h.runs+1), count(files))
	fmt.Fprintln(c.Progress, "prepare", name)
	if err := h.prepare(ctx); err != nil {
		return nil, err
	}
	var uncopied error
	contestant := func(name, program string) contest.Contestant {
		args := func(output string) []string {
			link := exec.CommandContext(ctx, "cp", "-al", h.output(program), output)
			uncopied = errors.Join(uncopied, link.Run()) // before the clock starts
			return inputOutput(h.input())(output)
		}
		return contest.Contestant{Name: name, Program: program, Args: args, Env: []string{"FLETCH_RUN_ID=last"}}
	}
	judge := arrivalsJudge{before: int(files)}
	rows, err := run(ctx, c, name, 0, judge, contestant(release19, h.programs[0]), contestant(fletch, h.programs[1]))
	if err = errors.Join(uncopied, err); err != nil {
		return nil, err
	}
	ratio := rows[1].Seconds / rows[0].Seconds
	rows[1].Targets = []report.Target{report.AtMost("time of "+release19, ratio, h.bound, "times")}
	return rows, nil
}

// prepare plays the runs, and adds new files. That takes long, so its result stays with the other data.
func (h history) prepare(ctx context.Context) error {
	complete := filepath.Join(h.dir, "complete")
	if _, err := os.Stat(complete); err == nil {
		return nil
	}
	if err := errors.Join(os.RemoveAll(h.dir), os.MkdirAll(h.input(), 0o755)); err != nil {
		return err
	}
	for n := range h.runs {
		if err := h.arrive(n*h.filesPerRun, h.filesPerRun); err != nil {
			return err
		}
		var both errgroup.Group
		for _, program := range h.programs {
			both.Go(func() error { return h.run(ctx, program, n) })
		}
		if err := both.Wait(); err != nil {
			return err
		}
	}
	if err := h.arrive(h.runs*h.filesPerRun, arrivals); err != nil {
		return err
	}
	return os.WriteFile(complete, nil, 0o644)
}

// arrive adds files with one event each, and different contents.
func (h history) arrive(first, files int64) (err error) {
	for id := first; id < first+files && err == nil; id++ {
		event := fmt.Appendf(nil, `{"id": %d, "time": "2026-05-04T08:15:00Z", "message": "door opened"}`+"\n", id)
		err = os.WriteFile(filepath.Join(h.input(), fmt.Sprint("events-", id, ".jsonl")), event, 0o644)
	}
	return err
}

func (h history) run(ctx context.Context, program string, n int64) error {
	cmd := exec.CommandContext(ctx, program, inputOutput(h.input())(h.output(program))...)
	cmd.Env = append(os.Environ(), fmt.Sprint("FLETCH_RUN_ID=night-", n))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
