package suite

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"fletch/bench/contest"
	"fletch/bench/proc"
	"fletch/bench/report"
)

// killedWorker measures the cost of losing one of four workers in the middle of a job. Its work has to be repeated.
func killedWorker(ctx context.Context, c Config) (rows []report.Row, err error) {
	l, undisturbed, err := wordCountOn(ctx, c, "undisturbed", 4)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	var took time.Duration // duration of the latest undisturbed run
	undisturbed.Background = func(ctx context.Context) error {
		began := time.Now()
		<-ctx.Done()
		took = time.Since(began)
		return nil
	}
	killed := undisturbed
	killed.Name = "one killed"
	killed.Background = func(ctx context.Context) error {
		select {
		case <-time.After(took / 2):
		case <-ctx.Done():
			return fmt.Errorf("the job ended within %v, before a worker was killed", took/2)
		}
		if err := syscall.Kill(l.status.Workers[0].PID, syscall.SIGKILL); err != nil {
			return err
		}
		<-ctx.Done()
		return l.up(context.WithoutCancel(ctx)) // for the next round
	}
	return c.compareDisturbed(ctx, "time of the undisturbed run", 1.4, undisturbed, killed)
}

// slowWorker shows that a slow worker is not worse than no worker, because its tasks get speculative attempts on other workers.
func slowWorker(ctx context.Context, c Config) (rows []report.Row, err error) {
	three, without, err := wordCountOn(ctx, c, "three workers", 3)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, three.stop()) }()
	four, slowed, err := wordCountOn(ctx, c, "a slow fourth", 4)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, four.stop()) }()
	slowed.Background = func(ctx context.Context) error { return slowDown(ctx, four.status.Workers[0].PID) }
	return c.compareDisturbed(ctx, "time of three workers", 1.5, without, slowed)
}

// wordCountOn starts a cluster, and returns it with a contestant that counts words there. The memory of the workers is
// not measured, because the workers change.
func wordCountOn(ctx context.Context, c Config, name string, workers int) (*localCluster, contest.Contestant, error) {
	input, err := text(ctx, c, c.Bytes)
	if err != nil {
		return nil, contest.Contestant{}, err
	}
	l, err := startCluster(ctx, c, 3, workers)
	if err != nil {
		return nil, contest.Contestant{}, err
	}
	plugin, err := l.plugin(ctx, c, "examples/wordcount")
	if err != nil {
		return nil, contest.Contestant{}, errors.Join(err, l.stop())
	}
	contestant := l.contestant(name, plugin, inputOutput(input))
	contestant.Servers = nil
	return l, contestant, nil
}

// compareDisturbed compares the times of a disturbed and an undisturbed job.
func (c Config) compareDisturbed(ctx context.Context, of string, bound float64, undisturbed, disturbed contest.Contestant) ([]report.Row, error) {
	rows, err := run(ctx, c, "word count "+size(c.Bytes), c.Bytes, keysAndValues(), undisturbed, disturbed)
	if err != nil {
		return nil, err
	}
	for i := range rows {
		rows[i].PeakMB, rows[i].CoreRate = 0, 0 // these are the client's
	}
	rows[1].Targets = []report.Target{report.AtMost(of, rows[1].Seconds/rows[0].Seconds, bound, "times")}
	return rows, nil
}

// slowDown lets a process and its children run for only a tenth of the time, until ctx ends.
func slowDown(ctx context.Context, pid int) error {
	const period = 100 * time.Millisecond
	for ctx.Err() == nil {
		members, err := proc.Tree(pid)
		if err != nil {
			return err
		}
		signal(members, syscall.SIGSTOP)
		wait(ctx, period*9/10)
		signal(members, syscall.SIGCONT)
		wait(ctx, period/10)
	}
	return nil
}

// signal sends a signal to processes. Some of them may have ended.
func signal(pids []int, s syscall.Signal) {
	for _, pid := range pids {
		_ = syscall.Kill(pid, s) //nolint:errcheck // it may have ended
	}
}

func wait(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
