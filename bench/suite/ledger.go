package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// ledgerCost times one more run of the example ingest after a long history.
func ledgerCost(ctx context.Context, c Config) (rows []report.Row, _ error) {
	if err := build(ctx, c, c.Repository, "./examples/ingest"); err != nil {
		return nil, err
	}
	for _, h := range []history{
		{runs: c.scaled(2999), filesPerRun: arrivals},
		{runs: 10, filesPerRun: c.scaled(100_000)},
	} {
		h.dir = filepath.Join(c.data(), fmt.Sprintf("ledger-%dx%d", h.runs, h.filesPerRun))
		h.program = c.bin("ingest")
		measured, err := h.measure(ctx, c)
		if err != nil {
			return nil, err
		}
		rows = append(rows, measured...)
	}
	return rows, nil
}

// history is a series of named runs over one input, into one output.
type history struct {
	runs, filesPerRun int64
	dir               string
	program           string
}

func (h history) input() string  { return filepath.Join(h.dir, "in") }
func (h history) output() string { return filepath.Join(h.dir, "ingest") }

func (h history) measure(ctx context.Context, c Config) ([]report.Row, error) {
	files := h.runs * h.filesPerRun
	name := fmt.Sprintf("run %s, beside %s files", count(h.runs+1), count(files))
	fmt.Fprintln(c.Progress, "prepare", name)
	if err := h.prepare(ctx); err != nil {
		return nil, err
	}
	var uncopied error
	args := func(output string) []string {
		link := exec.CommandContext(ctx, "cp", "-al", h.output(), output)
		uncopied = errors.Join(uncopied, link.Run()) // before the clock starts
		return inputOutput(h.input())(output)
	}
	last := contest.Contestant{Name: fletch, Program: h.program, Args: args, Env: []string{"FLETCH_RUN_ID=last"}}
	rows, err := run(ctx, c, name, 0, arrivalsJudge{before: int(files)}, last)
	return rows, errors.Join(uncopied, err)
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
		if err := h.run(ctx, n); err != nil {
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
		err = os.WriteFile(filepath.Join(h.input(), fmt.Sprint("events-", id, ".jsonl")), event(id), 0o644)
	}
	return err
}

func (h history) run(ctx context.Context, n int64) error {
	cmd := exec.CommandContext(ctx, h.program, inputOutput(h.input())(h.output())...)
	cmd.Env = append(os.Environ(), fmt.Sprint("FLETCH_RUN_ID=night-", n))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
