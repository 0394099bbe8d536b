package suite

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/bench/report"
	rep "fletch/report"
)

// churn sorts on a cluster that loses a worker every minute, with 30 s of notice, and gets a new one.
func churn(ctx context.Context, c Config) (rows []report.Row, err error) {
	l, err := startCluster(ctx, c, 3, 1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.benchPlugin(ctx, c, "paced")
	if err == nil {
		_, err = l.run(ctx, "node", "drain", "--master", l.masters(), l.status.Workers[0].ID) // no worker may outlast the job
	}
	if err != nil {
		return nil, err
	}
	with, err := l.sortUnderChurn(ctx, plugin, true, c.Timeout)
	if err == nil && with.State != rep.Succeeded {
		err = errors.New(with.Error)
	}
	if err != nil {
		return nil, err
	}
	const name = "sort, a worker replaced every minute"
	rows = []report.Row{{Benchmark: name, Contestant: "handover", Seconds: with.Seconds, Targets: []report.Target{report.AtMost("tasks that ran again", float64(repeated(&with)), 0, "")}}}
	without, err := l.sortUnderChurn(ctx, plugin, false, 2*time.Duration(with.Seconds)*time.Second) // it may never end
	if err != nil {
		return rows, err
	}
	note := fmt.Sprintf("%d tasks ran again; %s", repeated(&without), cmp.Or(without.Error, "it succeeded"))
	return append(rows, report.Row{Benchmark: name, Contestant: "no handover", Seconds: without.Seconds, Notes: []string{note}}), nil
}

// sortUnderChurn returns the ended job, also if it has failed.
func (l *localCluster) sortUnderChurn(ctx context.Context, plugin string, ephemeral bool, deadline time.Duration) (rep.Job, error) {
	const records = 1 << 25
	name := fmt.Sprint("ephemeral-", ephemeral)
	var g errgroup.Group
	churning, stop := context.WithCancel(ctx)
	g.Go(func() error { return l.replaceWorkers(churning, name, fmt.Sprint("--ephemeral=", ephemeral)) })
	output := filepath.Join(l.dir, name)
	j, err := l.job(ctx, "submit", "--detach", "--partitions=48", "--deadline", deadline.String(), plugin,
		fmt.Sprint("--records=", records), "--tasks=48", "--before=5s", "--after=5s", "--output", output)
	if err == nil {
		_, _ = l.job(ctx, "job wait", j.ID) //nolint:errcheck // the status says how it has ended
		j, err = l.job(ctx, "job status", j.ID)
	}
	stop()
	if err = errors.Join(err, g.Wait()); err == nil && j.State == rep.Succeeded {
		err = checkCounting(output, records)
	}
	return j, err
}

// replaceWorkers runs three workers until ctx ends. Every minute the oldest one gets notice, is killed when that is over, and is replaced.
func (l *localCluster) replaceWorkers(ctx context.Context, name, flag string) error {
	const notice = 30 * time.Second
	var workers []*exec.Cmd
	kill := func(w *exec.Cmd) { _, _ = w.Process.Kill(), w.Wait() } //nolint:errcheck // it may have ended
	defer func() {
		for _, w := range workers {
			kill(w)
		}
	}()
	for n := 0; ctx.Err() == nil; n++ {
		id := fmt.Sprint(name, "-", n)
		w := exec.CommandContext(context.WithoutCancel(ctx), l.program, "worker", "--master", l.masters(), "--id", id, "--dir", filepath.Join(l.dir, id),
			"--slots=1", "--memory=1GiB", "--leave-within", notice.String(), flag)
		if err := w.Start(); err != nil {
			return err
		}
		if workers = append(workers, w); len(workers) == 3 {
			wait(ctx, time.Minute-notice)
			signal([]int{workers[0].Process.Pid}, syscall.SIGTERM)
			wait(ctx, notice)
			kill(workers[0])
			workers = workers[1:]
		}
	}
	return nil
}

// checkCounting checks that the lines of an output are the numbers below n, in order.
func checkCounting(dir string, n int) error {
	parts, err := filepath.Glob(filepath.Join(dir, "part-*"))
	next := 0
	for i := 0; err == nil && i < len(parts); i++ {
		var text []byte
		text, err = os.ReadFile(parts[i])
		for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); next++ {
			if lines.Text() != strconv.Itoa(next) {
				return fmt.Errorf("%s has %q in place of %d", parts[i], lines.Text(), next)
			}
		}
	}
	if err == nil && next != n {
		err = fmt.Errorf("%s has %d of %d numbers", dir, next, n)
	}
	return err
}

// job runs a command that prints a job.
func (l *localCluster) job(ctx context.Context, command string, args ...string) (j rep.Job, err error) {
	out, err := l.run(ctx, append(append(strings.Fields(command), "--json", "--master", l.masters()), args...)...)
	if err == nil {
		err = json.Unmarshal([]byte(out), &j)
	}
	return j, err
}

// repeated returns how many attempts of a job have failed, or have lost their output.
func repeated(j *rep.Job) (n int) {
	for i := range j.Stages {
		n += j.Stages[i].Attempts - j.Stages[i].Tasks
	}
	return n
}
