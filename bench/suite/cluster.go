package suite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// localCluster is a cluster of processes on this machine.
type localCluster struct {
	program string // fletch
	dir     string
	status  clusterStatus
}

type clusterStatus struct {
	Masters []struct {
		Address string
		PID     int
	}
	Workers []struct{ PID int }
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

// up starts the processes, and reads their status.
func (l *localCluster) up(ctx context.Context, flags ...string) error {
	if _, err := l.run(ctx, append([]string{"cluster", "up", "--dir", l.dir}, flags...)...); err != nil {
		return err
	}
	out, err := l.run(ctx, "cluster", "status", "--dir", l.dir, "--json")
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(out), &l.status)
}

// run runs fletch and returns its output.
func (l *localCluster) run(ctx context.Context, args ...string) (string, error) {
	return l.runWith(ctx, nil, args...)
}

// runWith is run with additional variables in the environment.
func (l *localCluster) runWith(ctx context.Context, env []string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, l.program, args...)
	cmd.Env = append(os.Environ(), env...)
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
func (l *localCluster) contestant(plugin string, args func(output string) []string) contest.Contestant {
	return contest.Contestant{Name: onCluster, Program: l.program, Servers: l.workers(), Args: func(output string) []string {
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
