package suite

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/bench/proc"
	"fletch/client"
	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	rep "fletch/report"
	"fletch/test/fakeworker"
)

const simulatedWorkers = 1_000

// simulated calls f with a cluster of real masters and simulated workers.
func simulated(ctx context.Context, c Config, setUp func(*fakeworker.Worker),
	f func(ctx context.Context, l *localCluster, cluster *client.Client) error,
) (err error) {
	l, err := startCluster(ctx, c, 3, 1)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	// The real worker must not take part, because there is no plugin that it could open.
	if err := syscall.Kill(l.status.Workers[0].PID, syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop the worker: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	var g errgroup.Group
	defer func() { err = errors.Join(err, g.Wait()) }()
	working, end := context.WithCancel(ctx)
	defer end()
	creds, err := trust.ForCommand("")
	if err != nil {
		return err
	}
	connected := make(chan struct{}, 100*simulatedWorkers) // receives one value for each Welcome
	for i := range simulatedWorkers {
		w := &fakeworker.Worker{
			ID: fmt.Sprintf("w%d", i), Incarnation: "one", Masters: strings.Split(l.masters(), ","), Credentials: creds, Slots: 8,
			Connected: func(*api.Welcome) { connected <- struct{}{} },
		}
		setUp(w)
		g.Go(func() error { return w.Run(working) })
	}
	for deadline, i := time.After(time.Minute), 0; i < simulatedWorkers; i++ {
		select {
		case <-connected:
		case <-deadline:
			return fmt.Errorf("%d of %d workers have connected after a minute", i, simulatedWorkers)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	cluster, err := client.Dial(ctx, strings.Split(l.masters(), ","))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	fmt.Fprintf(c.Progress, "control plane: %d simulated workers\n", simulatedWorkers)
	return f(ctx, l, cluster)
}

// runUnopened runs a job to its success. Its plugin and its program are never opened, so any file will do.
func (l *localCluster) runUnopened(ctx context.Context, cluster *client.Client, s client.Submission) (client.Job, error) {
	sha256, _, err := plugins.Sum(l.program)
	if err == nil {
		err = cluster.PutPlugin(ctx, l.program, sha256)
	}
	if err != nil {
		return client.Job{}, err
	}
	s.Plugin = sha256
	s.Program = sha256
	if _, err := cluster.Submit(ctx, s); err != nil {
		return client.Job{}, err
	}
	began := time.Now()
	done, err := cluster.Watch(ctx, s.ID, func(rep.Job) {})
	switch {
	case err != nil:
		return done, err
	case done.State != rep.Succeeded:
		return done, fmt.Errorf("the job is %s after %v: %s", done.State, time.Since(began), done.Error)
	}
	return done, nil
}

// peakOfMasters returns the most memory that a master has had, in MB.
func (l *localCluster) peakOfMasters() (mb float64, err error) {
	for _, m := range l.status.Masters {
		status, err := proc.StatusOf(m.PID)
		if err != nil {
			return 0, err
		}
		mb = max(mb, float64(status.Peak)/1e6)
	}
	return mb, nil
}
