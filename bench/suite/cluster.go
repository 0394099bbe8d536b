package suite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"fletch/bench/contest"
	"fletch/bench/proc"
	"fletch/bench/report"
)

// The contestants in the benchmarks of a cluster.
const (
	embedded  = "embedded"
	onCluster = "cluster"
)

// localCluster is a cluster of processes on this machine.
type localCluster struct {
	program string // fletch
	dir     string
	workDir string        // of commands; empty: this process's
	ready   time.Duration // how long it took to become ready
	status  clusterStatus
}

type clusterStatus struct {
	Masters []struct {
		Address string
		PID     int
		Leader  bool
	}
	Workers []struct {
		ID  string
		PID int
	}
}

// startCluster starts a cluster in a new directory, with additional flags. The caller must stop it.
func startCluster(ctx context.Context, c Config, masters, workers int, flags ...string) (*localCluster, error) {
	if err := build(ctx, c, c.Repository, "./cmd/fletch"); err != nil {
		return nil, err
	}
	work, err := filepath.Abs(c.Work)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(work, "cluster-")
	if err != nil {
		return nil, err
	}
	program, err := filepath.Abs(c.bin("fletch"))
	if err != nil {
		return nil, err
	}
	l := &localCluster{program: program, dir: dir}
	if err := l.up(ctx, append([]string{"--masters", strconv.Itoa(masters), "--workers", strconv.Itoa(workers)}, flags...)...); err != nil {
		return nil, errors.Join(err, l.stop())
	}
	return l, nil
}

// startFittedCluster starts three masters, and two workers that together have a slot for each core.
func startFittedCluster(ctx context.Context, c Config) (*localCluster, error) {
	return startCluster(ctx, c, 3, 2, "--slots", strconv.Itoa(max(runtime.NumCPU()/2, 1)))
}

// up starts the processes that are not running.
func (l *localCluster) up(ctx context.Context, flags ...string) error {
	began := time.Now()
	if _, err := l.run(ctx, append([]string{"cluster", "up", "--dir", l.dir}, flags...)...); err != nil {
		return err
	}
	l.ready = time.Since(began)
	out, err := l.run(ctx, "cluster", "status", "--dir", l.dir, "--json")
	if err != nil {
		return err
	}
	l.status = clusterStatus{}
	return json.Unmarshal([]byte(out), &l.status)
}

// run runs fletch and returns its output.
func (l *localCluster) run(ctx context.Context, args ...string) (string, error) {
	return l.runWith(ctx, nil, args...)
}

// runWith is run with additional variables in the environment.
func (l *localCluster) runWith(ctx context.Context, env []string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, l.program, args...)
	cmd.Env, cmd.Dir = append(os.Environ(), env...), l.workDir
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, stderr.String())
	}
	return string(out), nil
}

// stopTimeout is how long the processes may take to exit.
const stopTimeout = 30 * time.Second

func (l *localCluster) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	_, err := l.run(ctx, "cluster", "down", "--dir", l.dir)
	return errors.Join(err, os.RemoveAll(l.dir))
}

// masters returns the addresses of the masters.
func (l *localCluster) masters() string {
	var addresses []string
	for _, m := range l.status.Masters {
		addresses = append(addresses, m.Address)
	}
	return strings.Join(addresses, ",")
}

// plugin builds a package of this repository as a plugin.
func (l *localCluster) plugin(ctx context.Context, c Config, pkg string) (string, error) {
	file := filepath.Join(l.dir, filepath.Base(pkg)+".so")
	_, err := l.run(ctx, "build", filepath.Join(c.Repository, pkg), "-o", file)
	return file, err
}

// benchPlugin builds a job of the benchmarks' module as a plugin. That needs a workspace with Fletch's module: otherwise
// fletch build assumes that every package under fletch/ belongs to Fletch's module.
func (l *localCluster) benchPlugin(ctx context.Context, c Config, job string) (string, error) {
	var modules [2]string
	for i, dir := range []string{c.Repository, c.Module} {
		var err error
		if modules[i], err = filepath.Abs(dir); err != nil {
			return "", err
		}
	}
	if _, err := goRun(ctx, l.dir, "work", "init", modules[0], modules[1]); err != nil {
		return "", err
	}
	file := filepath.Join(l.dir, job+".so")
	_, err := l.runWith(ctx, []string{"GOWORK=" + filepath.Join(l.dir, "go.work")}, "build", filepath.Join(modules[1], "jobs", job), "-o", file)
	return file, err
}

// contestant submits a plugin's job and waits for it. Its memory is that of the workers. Their CPU time is unknown.
func (l *localCluster) contestant(name, plugin string, args func(output string) []string) contest.Contestant {
	return contest.Contestant{Name: name, Program: l.program, Servers: l.workers(), Args: func(output string) []string {
		return append([]string{"submit", "--master", l.masters(), plugin}, args(output)...)
	}}
}

// timeOnly runs a contest without the additional round that measures the memory of servers. Its rows have no memory.
func timeOnly(ctx context.Context, c Config, game contest.Contest) ([]report.Row, error) {
	for i := range game.Contestants {
		game.Contestants[i].Servers = nil
	}
	rows, err := runContest(ctx, c, 0, game)
	for i := range rows {
		rows[i].PeakMB = 0
	}
	return rows, err
}

// workers returns the PIDs of the workers.
func (l *localCluster) workers() []int {
	var pids []int
	for _, w := range l.status.Workers {
		pids = append(pids, w.PID)
	}
	return pids
}

// clusterWordCount compares the cluster that `cluster up` starts by default, and one with as many slots as cores, with one process that does the
// same work. It also measures an idle cluster.
func clusterWordCount(ctx context.Context, c Config) (rows []report.Row, err error) {
	bytes := c.scaled(500e6)
	input, err := text(ctx, c, bytes)
	if err != nil {
		return nil, err
	}
	if err := build(ctx, c, c.Repository, "./examples/wordcount"); err != nil {
		return nil, err
	}
	l, err := startCluster(ctx, c, 3, 4)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	idle, err := l.idle()
	if err != nil {
		return nil, err
	}
	plugin, err := l.plugin(ctx, c, "examples/wordcount")
	if err != nil {
		return nil, err
	}
	fitted, err := startFittedCluster(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, fitted.stop()) }()
	name := "word count " + size(bytes)
	rows, err = run(ctx, c, name, bytes, keysAndValues(),
		contest.Contestant{Name: embedded, Program: c.bin("wordcount"), Args: inputOutput(input)},
		l.contestant(onCluster, plugin, inputOutput(input)), fitted.contestant(onCluster+", a slot per core", plugin, inputOutput(input)))
	if err != nil {
		return nil, err
	}
	rows[1].Targets = []report.Target{overhead(rows, 1.2)}
	rows[2].Targets = []report.Target{overhead([]report.Row{rows[0], rows[2]}, 1.1)}
	return append(rows, idle...), nil
}

// overhead returns the target for what a cluster on one machine costs. rows has the process first, then the cluster.
func overhead(rows []report.Row, bound float64) report.Target {
	return report.AtMost("time of embedded", rows[1].Seconds/rows[0].Seconds, bound, "times")
}

// clusterGroupBy compares a cluster with one process that answers the question of db-benchmark with the most groups:
// nearly as many as there are rows. So almost everything that is read goes from one worker to another.
func clusterGroupBy(ctx context.Context, c Config) (rows []report.Row, err error) {
	file, err := fromCSV.table(ctx, c, "groupby")
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	if err := build(ctx, c, c.Module, "./jobs/groupby"); err != nil {
		return nil, err
	}
	l, err := startCluster(ctx, c, 3, 2)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.benchPlugin(ctx, c, "groupby")
	if err != nil {
		return nil, err
	}
	q := groupBys[len(groupBys)-1]
	args := func(output string) []string {
		return append(inputOutput(file)(output), "--question", strconv.Itoa(len(groupBys)))
	}
	rows, err = run(ctx, c, fmt.Sprintf("q%d: %s", len(groupBys), q.about), info.Size(), q.judge(),
		contest.Contestant{Name: embedded, Program: c.bin("groupby"), Args: args}, l.contestant(onCluster, plugin, args))
	if err != nil {
		return nil, err
	}
	rows[1].Targets = []report.Target{overhead(rows, 1.1)}
	return rows, nil
}

// idle measures the start time of the cluster, and the memory of its processes before they have done anything.
func (l *localCluster) idle() ([]report.Row, error) {
	var largest int64
	pids := l.workers()
	for _, m := range l.status.Masters {
		pids = append(pids, m.PID)
	}
	for _, pid := range pids {
		status, err := proc.StatusOf(pid)
		if err != nil {
			return nil, err
		}
		largest = max(largest, status.Resident)
	}
	mb := float64(largest) / 1e6
	return []report.Row{
		{Benchmark: "cluster up, 3 masters and 4 workers", Contestant: onCluster, Seconds: l.ready.Seconds(),
			Targets: []report.Target{report.AtMost("time", l.ready.Seconds(), 3, "s")}},
		{Benchmark: "idle master or worker, the largest", Contestant: onCluster, PeakMB: mb,
			Targets: []report.Target{report.AtMost("resident", mb, 100, "MB")}},
	}, nil
}
