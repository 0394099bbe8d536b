package suite

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/python"
	"fletch/bench/report"
)

// entrant is a contestant whose program has to be built first.
type entrant struct {
	name    string
	module  string // directory
	command string // package in the module, or Python program
	tags    string // for the build
	args    func(output string) []string
	env     []string

	reportsTime bool // see contest.Contestant
}

// prepareAll prepares the entrants. The last is Fletch, and the base comes before it if c has one.
func prepareAll(ctx context.Context, c Config, entrants ...entrant) (contestants []contest.Contestant, err error) {
	for _, e := range entrants {
		contestant, err := e.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		contestants = append(contestants, contestant)
	}
	if c.Base == "" {
		return contestants, nil
	}
	last := len(entrants) - 1
	earlier, err := entrants[last].prepareBase(ctx, c)
	return slices.Insert(contestants, last, earlier), err
}

// program returns the file name of a Go program.
func (e entrant) program() string { return path.Base(e.command) + e.tags }

// prepare builds the program, or installs what a Python program needs.
func (e entrant) prepare(ctx context.Context, c Config) (contest.Contestant, error) {
	contestant := contest.Contestant{Name: e.name, Program: c.bin(e.program()), Args: e.args, Env: e.env}
	contestant.ReportsTime = e.reportsTime
	if path.Ext(e.command) != ".py" {
		return contestant, buildAs(ctx, contestant.Program, e.module, e.command, "-tags="+e.tags)
	}
	interpreter, err := installPython(ctx, e.module)
	contestant.Program = interpreter
	contestant.Args = func(output string) []string {
		return append([]string{filepath.Join(e.module, e.command)}, e.args(output)...)
	}
	return contestant, err
}

// installPython returns the interpreter of the environment in the benchmarks' module.
func installPython(ctx context.Context, module string) (string, error) {
	return python.Install(ctx, filepath.Join(module, "bin", "python"))
}

// run lets the contestants do the same work. bytes is the size of the input.
func run(ctx context.Context, c Config, name string, bytes int64, judge contest.Judge, contestants ...contest.Contestant) ([]report.Row, error) {
	return runContest(ctx, c, bytes, contest.Contest{Name: name, Rounds: c.Rounds, Judge: judge, Contestants: contestants})
}

// runContest runs a contest with the scratch directory, the timeout and the progress output of c.
func runContest(ctx context.Context, c Config, bytes int64, game contest.Contest) ([]report.Row, error) {
	if err := os.MkdirAll(c.data(), 0o755); err != nil {
		return nil, err
	}
	game.Scratch, game.Timeout, game.Progress = c.data(), c.Timeout, c.Progress
	scores, err := game.Run(ctx)
	if err != nil {
		return nil, err
	}
	return rowsOf(game.Name, bytes, scores), nil
}

// rowsOf returns the scores as rows, with the speed of each contestant relative to the others.
func rowsOf(name string, bytes int64, scores []contest.Score) []report.Row {
	rows := make([]report.Row, len(scores))
	for i, s := range scores {
		rows[i] = report.Row{
			Benchmark:  name,
			Contestant: s.Contestant,
			Peer:       isPeer(s.Contestant),
			Seconds:    s.Wall.Seconds(),
			Rate:       float64(bytes) / 1e6 / s.Wall.Seconds(),
			PeakMB:     float64(s.PeakBytes) / 1e6,
			Files:      s.Output.Files,
			OutputMB:   float64(s.Output.Bytes) / 1e6,
			Speed:      map[string]float64{},
		}
		for _, wall := range s.Rounds {
			rows[i].Rounds = append(rows[i].Rounds, wall.Seconds())
		}
		if s.CPU > 0 {
			rows[i].CoreRate = float64(bytes) / 1e6 / s.CPU.Seconds()
		}
		for _, peer := range scores {
			rows[i].Speed[peer.Contestant] = peer.Wall.Seconds() / s.Wall.Seconds()
		}
	}
	return rows
}

// inputOutput returns the flags that most programs have, followed by others.
func inputOutput(input string, flags ...string) func(output string) []string {
	return func(output string) []string { return append([]string{"--input", input, "--output", output}, flags...) }
}

// input returns a file that the command data makes. A separate process makes it, because the memory of this process
// would count in the measurements.
func input(ctx context.Context, c Config, kind string, flags ...string) (file string, err error) {
	if err := build(ctx, c, c.Module, "./cmd/data"); err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, c.bin("data"), append([]string{kind, "--dir", c.data()}, flags...)...)
	fmt.Fprintf(c.Progress, "data %s %s\n", kind, strings.Join(flags, " "))
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", cmd, err)
	}
	return strings.TrimSpace(string(out)), nil
}

func number(n int64) string { return strconv.FormatInt(n, 10) }

// build builds a command in the directory for the contestants' programs.
func build(ctx context.Context, c Config, dir, pkg string) error {
	return buildAs(ctx, c.bin(path.Base(pkg)), dir, pkg)
}

// buildAs builds a command of the module in dir.
func buildAs(ctx context.Context, program, dir, pkg string, flags ...string) error {
	program, err := filepath.Abs(program)
	if err != nil {
		return err
	}
	_, err = goRun(ctx, dir, slices.Concat([]string{"build", "-o", program}, flags, []string{pkg})...)
	return err
}

// runCommand runs a command. Its error contains the command's output.
func runCommand(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}

// goRun runs the go command in a directory and returns its output.
func goRun(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	var stderr strings.Builder
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", cmd, err, stdout, stderr.String())
	}
	return string(stdout), nil
}
