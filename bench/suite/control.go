package suite

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/bench/proc"
	"fletch/bench/report"
	"fletch/client"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/jobid"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	rep "fletch/report"
	"fletch/test/fakeworker"
)

// control measures only the masters. They run a job of very many tasks that do nothing, on workers that are simulated
// in this process, on the same machine.
func control(ctx context.Context, c Config) (rows []report.Row, err error) {
	err = simulated(ctx, c, instant, func(ctx context.Context, l *localCluster, cluster *client.Client, _ func()) error {
		done, err := l.manyTasks(ctx, cluster, jobid.New("many"))
		if err != nil {
			return err
		}
		mb, err := l.peakOfMasters()
		rate := tasks / done.Seconds
		rows = []report.Row{{
			Benchmark: "control plane, 100,000 tasks", Contestant: onCluster, Seconds: done.Seconds, PeakMB: mb,
			Targets: []report.Target{
				report.AtLeast("durable completions", rate, 5000, "a second"),
				report.AtMost("peak of a master", mb, 1<<30/1e6, "MB"),
			},
		}}
		return err
	})
	return rows, err
}

// The size of the jobs and of the cluster that runs them.
const (
	tasks            = 100_000
	simulatedWorkers = 1_000
)

// instant makes a worker end the attempts of manyTasks at once.
func instant(w *fakeworker.Worker) { w.Attempt, w.Inline = succeed, true }

// simulated calls f with a cluster of real masters and simulated workers, and with a function that stops the workers.
func simulated(ctx context.Context, c Config, setUp func(*fakeworker.Worker), f func(ctx context.Context, l *localCluster, cluster *client.Client, stop func()) error) (err error) {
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
	return f(ctx, l, cluster, end)
}

// manyTasks runs a job with very many map tasks and one reduce task.
func (l *localCluster) manyTasks(ctx context.Context, cluster *client.Client, id string) (client.Job, error) {
	graph := &plan.Graph{Job: "many"}
	exchange := plan.Node{ID: sources, Kind: plan.Exchange, Op: "Count", Site: "bench:2", Type: "value: int64", Exchange: &plan.Shuffle{Partitions: 1}}
	for i := range sources {
		graph.Nodes = append(graph.Nodes, plan.Node{
			ID: i, Kind: plan.Source, Op: "Range", Site: "bench:1", Type: "value: int64", Source: &plan.Input{Items: tasks / sources, ItemBytes: 128 << 20},
		})
		exchange.Inputs = append(exchange.Inputs, i)
	}
	graph.Nodes = append(graph.Nodes, exchange, plan.Node{
		ID: sources + 1, Kind: plan.Sink, Op: "Write", Site: "bench:3", Type: "value: int64", Inputs: []int{sources},
		Sink: &plan.Location{Path: filepath.Join(l.dir, id), Suffix: ".txt"},
	})
	done, err := l.runUnopened(ctx, cluster, client.Submission{ID: id, Graph: graph})
	if err != nil {
		return done, err
	}
	completed := 0
	for _, s := range done.Stages {
		completed += s.Completed
	}
	if completed != tasks+1 {
		return done, fmt.Errorf("it had %d tasks, want %d", completed, tasks+1)
	}
	return done, nil
}

// runUnopened runs a job to its success. Its plugin is never opened, so any file will do.
func (l *localCluster) runUnopened(ctx context.Context, cluster *client.Client, s client.Submission) (client.Job, error) {
	sha256, _, err := plugins.Sum(l.program)
	if err == nil {
		err = cluster.PutPlugin(ctx, l.program, sha256)
	}
	if err != nil {
		return client.Job{}, err
	}
	s.Plugin = sha256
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

// sources is the number of sources of the job, because one source has at most 10,000 tasks.
const sources = 10

// succeed ends an attempt immediately, with the result that the masters expect.
func succeed(_ context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
	if start.GetTask().GetStage() < sources {
		return fakeworker.Succeeded(start, &api.Result{Shuffles: []*api.ShuffleOutput{{Exchange: sources, Bytes: []int64{100}}}, Metrics: &api.Metrics{RowsIn: 1}})
	}
	part, err := fakeworker.WritePart(job, start.GetAttempt(), sources+1, 0, "done\n")
	if err != nil {
		return fakeworker.Failed(start, err)
	}
	return fakeworker.Succeeded(start, &api.Result{Parts: []*api.Part{part}})
}
