package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/client"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
)

// readyInterval is the time between two checks of a starting process.
const readyInterval = 25 * time.Millisecond

// errEnded means that a process that was running before Up has ended: it was being killed when Up checked it.
var errEnded = errors.New("a process of the cluster has ended")

// ready waits until every process of the cluster serves and the masters know the workers. It fails immediately if one
// of the started processes ends, and with errEnded shortly after another one has ended.
func ready(ctx context.Context, wait time.Duration, r *Result, started []*daemon) error {
	ctx, cancel := context.WithTimeoutCause(ctx, wait, fmt.Errorf("the cluster is not ready after %v: see the logs in %s/logs", wait, r.Dir))
	defer cancel()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for _, d := range started {
		go func() {
			select {
			case err := <-d.exited:
				fail(&startError{d, err})
			case <-ctx.Done():
			}
		}()
	}
	var g errgroup.Group
	for _, p := range slices.Concat(r.Masters, r.Workers) {
		if !slices.ContainsFunc(started, func(d *daemon) bool { return d.Process == p }) {
			go p.watch(ctx, func() { fail(errEnded) })
		}
		g.Go(func() error { return poll(ctx, func() error { return readyz(ctx, p) }) })
	}
	err := g.Wait()
	if err == nil {
		err = awaitMembers(ctx, r)
	}
	if cause := context.Cause(ctx); cause != nil && err != nil {
		if _, died := errors.AsType[*startError](cause); died {
			return cause
		}
		return fmt.Errorf("%w: %w", cause, err)
	}
	return err
}

// watch calls ended if the process ends before ctx does.
func (p *Process) watch(ctx context.Context, ended func()) {
	for p.running() {
		if backoff.Sleep(ctx, readyInterval) != nil {
			return
		}
	}
	ended()
}

// startError means that a started process ended before it served.
type startError struct {
	daemon *daemon
	err    error
}

func (e *startError) Error() string {
	how := "ended"
	if e.err != nil {
		how = e.err.Error()
	}
	return fmt.Sprintf("%s did not start (%s); the last lines of its log, %s:\n\n%s", e.daemon.ID, how, e.daemon.log, e.daemon.logTail())
}

// poll repeats check until it returns no error. If ctx ends first, or waiting is of no use, poll returns the last
// error.
func poll(ctx context.Context, check func() error) error {
	for {
		err := check()
		if err == nil || errors.Is(err, api.ErrProtocol) || backoff.Sleep(ctx, readyInterval) != nil {
			return err
		}
	}
}

// readyz asks a process whether it is ready.
func readyz(ctx context.Context, p *Process) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+p.Address+"/readyz", nil)
	if err != nil {
		return err
	}
	reply, err := plainHTTP.Do(request)
	if err != nil {
		return fmt.Errorf("%s: %w", p.ID, err)
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(io.LimitReader(reply.Body, 1<<10))
	if err == nil && reply.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", p.ID, strings.TrimSpace(string(text)))
	}
	return err
}

// plainHTTP ignores proxies, because the processes are on this machine.
var plainHTTP = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// awaitMembers waits until the masters see each other and all workers. It sets r.Unconfined.
func awaitMembers(ctx context.Context, r *Result) (err error) {
	c, err := client.New(client.Config{Masters: r.Addresses()})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	return poll(ctx, func() error {
		s, err := c.Status(ctx)
		if err != nil {
			return err
		}
		r.Unconfined = unconfined(&s, r)
		return missing(&s, r)
	})
}

// unconfined returns the cluster's own workers that have no sandbox.
func unconfined(s *client.Status, r *Result) (workers []client.Worker) {
	for _, w := range s.Workers {
		if w.Unconfined != "" && slices.ContainsFunc(r.Workers, func(p *Process) bool { return p.PID == w.PID }) {
			workers = append(workers, w)
		}
	}
	return workers
}

// missing returns an error that names a process that the leader does not know yet.
func missing(s *client.Status, r *Result) error {
	for _, m := range s.Masters {
		if !m.Reachable {
			return fmt.Errorf("master %s does not answer the leader", m.ID)
		}
	}
	for _, w := range r.Workers {
		if !slices.ContainsFunc(s.Workers, func(known client.Worker) bool { return known.PID == w.PID }) {
			return fmt.Errorf("worker %s is not known to the leader yet", w.ID)
		}
	}
	return nil
}
