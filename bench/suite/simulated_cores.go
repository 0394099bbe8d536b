package suite

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"fletch/bench/report"
	"fletch/bench/simulation"
	"fletch/bench/tpch"
)

// scale measures what many slots gain.
func scale(ctx context.Context, c Config) ([]report.Row, error) {
	return inTurn(ctx, c, manyCores, simulatedCores)
}

// simulatedCores compares jobs on 64 simulated cores with the same jobs on one. Package simulation says what that can show.
func simulatedCores(ctx context.Context, c Config) ([]report.Row, error) {
	return inTurn(ctx, c, simulatedWordCount, simulatedSort, simulatedTPCH)
}

func simulatedWordCount(ctx context.Context, c Config) ([]report.Row, error) {
	file, err := text(ctx, c, 4*c.Bytes)
	if err != nil {
		return nil, err
	}
	return simulateFile(ctx, c, "word count "+size(4*c.Bytes), "words", file)
}

func simulatedSort(ctx context.Context, c Config) ([]report.Row, error) {
	file, bytes, err := lines(ctx, c, 4e9)
	if err != nil {
		return nil, err
	}
	return simulateFile(ctx, c, "sort "+size(bytes), "sortlines", file)
}

func simulateFile(ctx context.Context, c Config, name, job, file string) ([]report.Row, error) {
	program, err := buildSimulated(ctx, c, job)
	if err != nil {
		return nil, err
	}
	row, speed, err := simulate(ctx, c, name, program, inputOutput(file))
	if err != nil {
		return nil, err
	}
	row.Targets = []report.Target{report.AtLeast("speed of one core", speed, 40, "times")}
	return []report.Row{row}, nil
}

func simulatedTPCH(ctx context.Context, c Config) (rows []report.Row, err error) {
	db, err := newDatabase(ctx, c, tpchWorkload, 10)
	if err != nil {
		return nil, err
	}
	program, err := buildSimulated(ctx, c, "tpch")
	if err != nil {
		return nil, err
	}
	meanSpeed := 1.0
	for n := range int64(tpch.Queries) {
		row, speed, err := simulate(ctx, c, fmt.Sprintf("%s, Q%d", db.name, n+1), program, inputOutput(db.dir, "--query", number(n+1)))
		if err != nil {
			return rows, err
		}
		row.Notes = append([]string{fmt.Sprintf("%.1f times the speed of one core", speed)}, row.Notes...)
		rows = append(rows, row)
		meanSpeed *= math.Pow(speed, 1.0/tpch.Queries)
	}
	mean := db.means(rows)[0]
	mean.Targets = []report.Target{report.AtLeast("speed of one core", meanSpeed, 25, "times")}
	return append(rows, mean), nil
}

// simulatedMain is the file that makes a job's program simulate the job. A job is a main package, so the simulation can't import it.
const simulatedMain = `package main

import "fletch/bench/simulation"

func init() { simulation.Main(Job) }
`

// buildSimulated builds a job of the directory jobs with simulatedMain as one more file.
func buildSimulated(ctx context.Context, c Config, job string) (program string, err error) {
	if program, err = filepath.Abs(c.bin(job + "-simulated")); err != nil {
		return "", err
	}
	overlay := fmt.Sprintf(`{"Replace": {%q: %q}}`, filepath.Join("jobs", job, "simulated.go"), program+".txt")
	err = errors.Join(os.MkdirAll(filepath.Dir(program), 0o755),
		os.WriteFile(program+".txt", []byte(simulatedMain), 0o600), os.WriteFile(program+".json", []byte(overlay), 0o600))
	if err == nil {
		_, err = goRun(ctx, c.Module, "build", "-overlay", program+".json", "-o", program, "./jobs/"+job)
	}
	return program, err
}

// simulate returns the row of a job on 64 cores, and how many times as fast as one core they are.
func simulate(ctx context.Context, c Config, name, program string, args func(output string) []string) (row report.Row, speed float64, err error) {
	row = report.Row{Benchmark: name, Contestant: fmt.Sprint(manySlots, " simulated cores")}
	var ones, manys []simulation.Result
	for round := range c.Rounds { // CPU times vary with the state of the caches, and with the garbage collector
		fmt.Fprintf(c.Progress, "simulate %s, round %d\n", name, round+1)
		one, err := simulateOn(ctx, c, 1, program, args)
		if err != nil {
			return row, 0, err
		}
		many, err := simulateOn(ctx, c, manySlots, program, args)
		if err != nil {
			return row, 0, err
		}
		ones, manys, row.Rounds = append(ones, one), append(manys, many), append(row.Rounds, many.Elapsed.Seconds())
	}
	one, many := medianResult(ones), medianResult(manys)
	row.Seconds = many.Elapsed.Seconds()
	row.Notes = []string{fmt.Sprintf("%d tasks, %.2f times the work of one core", many.Tasks, many.Work.Seconds()/one.Work.Seconds())}
	for _, part := range many.Serial[:3] {
		row.Notes = append(row.Notes, fmt.Sprintf("serial: %s, %v", part.Name, part.Time.Round(100*time.Microsecond)))
	}
	return row, one.Elapsed.Seconds() / many.Elapsed.Seconds(), nil
}

func medianResult(all []simulation.Result) simulation.Result {
	slices.SortFunc(all, func(a, b simulation.Result) int { return cmp.Compare(a.Elapsed, b.Elapsed) })
	return all[len(all)/2]
}

func simulateOn(ctx context.Context, c Config, cores int64, program string, args func(output string) []string) (result simulation.Result, err error) {
	temp, err := os.MkdirTemp(c.data(), "simulation-")
	if err != nil {
		return result, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, append([]string{number(cores), temp}, args(filepath.Join(temp, "output"))...)...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return result, fmt.Errorf("%s: %w\n%s", cmd, err, stderr.String())
	}
	return result, json.Unmarshal(out, &result)
}
