package local

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/terminal"
	_ "fletch/internal/driver/commit/dirclient" // commits outputs by manifest
	"fletch/internal/driver/commit/steps"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// ownFiles makes a job's outputs of files belong to this process. The map gets each of them, by sink, when it has begun. The part for standard
// output is kept in temp.
func (p *prepared) ownFiles(ctx context.Context, job *steps.Job, temp string) map[int]publish.Output {
	outputs := map[int]publish.Output{}
	var mu sync.Mutex // guards the map while the outputs begin, because their leases are renewed meanwhile
	job.Files = func(id string, n *plan.Node) steps.Sink {
		if id != publish.OutputID(p.id, n.ID) { // an earlier try has staged it
			return steps.Shared{ID: id, Location: *n.Sink}
		}
		return &ownOutput{mu: &mu, outputs: outputs, sink: n.ID, open: func() (publish.Output, error) {
			if n.WritesStdout() {
				return newStdoutOutput(ctx, p.config, n.Sink.Suffix, temp)
			}
			return publish.NewOutput(id, *n.Sink)
		}}
	}
	return outputs
}

// closeOutputs releases the locks of the outputs that the clean-up has kept for a later try.
func closeOutputs(outputs map[int]publish.Output) {
	for _, sink := range slices.Sorted(maps.Keys(outputs)) {
		if output, ok := outputs[sink].(io.Closer); ok {
			output.Close() //nolint:errcheck // the lock is released even then
		}
	}
}

// ownOutput is an output that only this process writes. Unlike steps.Shared it has a lock, by which later jobs know whether it was abandoned.
type ownOutput struct {
	mu      *sync.Mutex
	outputs map[int]publish.Output
	sink    int
	open    func() (publish.Output, error)
}

// get returns nil if the output has not begun.
func (o *ownOutput) get() publish.Output {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.outputs[o.sink]
}

func (o *ownOutput) Begin(context.Context) error {
	if o.get() != nil { // the step is repeated for a connector
		return nil
	}
	output, err := o.open()
	if err == nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.outputs[o.sink] = output
	}
	return err
}

func (o *ownOutput) Renew(ctx context.Context, hold steps.Hold) error {
	return steps.RenewOutput(ctx, o.get(), hold)
}

func (o *ownOutput) Commit(_ context.Context, parts, quarantine []plan.Part) error {
	return o.get().Publish(parts, quarantine...)
}

func (o *ownOutput) Cleanup(context.Context) error {
	if output := o.get(); output != nil {
		return output.Abort()
	}
	return nil
}

// begin begins the outputs, and waits for the probe of their stores.
func (p *prepared) begin(ctx context.Context) error {
	if p.probe.Refuses { // otherwise the two overlap, which saves round trips
		if err := p.probe.Wait(); err != nil {
			return err
		}
	}
	if err := p.retry(ctx, "begin the outputs", 0, func() error { return p.steps.Begin(ctx) }); err != nil {
		return err
	}
	if p.graph.Resumable() && !p.temporary {
		p.config.status.checkpoints(p.graph.Checkpoints.Dir)
	}
	return p.probe.Wait()
}

// renewLeases renews the job's leases until stop is called. If that fails, the job goes on, and only its commit may fail.
func (p *prepared) renewLeases(ctx context.Context) (stop func()) {
	ctx = context.WithoutCancel(ctx) // a cancelled job may still be committing
	return backoff.Every(ctx, p.graph.Run.RenewEvery(), func(context.Context) {
		// A call that is left behind could create a lease after the clean-up, so stop waits for it.
		if err := p.steps.Renew(ctx); err != nil {
			p.config.Log.Debug("could not renew a lease", "error", mask.Own().Text(err.Error()))
		}
	})
}

// How long the steps of connectors are tried. Files on this machine get one try, and the clients of stores retry by themselves.
const (
	replanTimeout  = 2 * time.Minute
	commitTimeout  = 5 * time.Minute
	cleanupTimeout = 30 * time.Second
)

// warnEvery limits the warnings about a step whose error changes.
const warnEvery = 10 * time.Second

// retry calls a step until it succeeds, another try is of no use, or outcome.Retry has no time left. It begins no try
// after ctx has ended. If that happens after a rollback, the error has the class Cancelled.
func (p *prepared) retry(ctx context.Context, name string, patience time.Duration, step func() error) error {
	retry := outcome.Retry{Began: time.Now(), MaxPause: 5 * time.Second}
	var shown string
	var shownAt time.Time
	for {
		err := step()
		if err == nil || !steps.OfConnector(err) || fault.ClassOf(err) != fault.Retryable {
			return err
		}
		now, rolledBack := time.Now(), exec.IsRolledBack(err)
		pause, left := retry.Failed(now, patience, rolledBack)
		if left <= 0 {
			return err
		}
		if end, ok := ctx.Deadline(); ok {
			left = min(left, end.Sub(now))
		}
		if cause := mask.Own().Text(err.Error()); cause != shown && now.Sub(shownAt) >= warnEvery && ctx.Err() == nil {
			shown, shownAt = cause, now
			if left = left.Round(time.Second); p.config.progress != nil {
				fmt.Fprintf(p.config.progress, "could not %s, trying again for %v: %s\n", name, left, terminal.Line(cause))
			} else {
				p.config.Log.Warn("could not "+name+", trying again", "for", left, "error", cause)
			}
		}
		// The jitter separates jobs that have failed because of each other.
		if ended := backoff.Sleep(ctx, pause-backoff.Jitter(pause/4)); ended != nil {
			if rolledBack {
				return fault.WithClass(fault.Cancelled, ended)
			}
			return err
		}
	}
}

// replan returns the command for an attempt that has found a piece damaged, or else its connector's plan lost.
func (l *loop) replan(ctx context.Context, f state.Fail) state.Command {
	var splits []plan.Split
	if !f.Damaged {
		l.config.Log.Warn("a source is planned again, and read from its beginning", "reason", f.Message)
		err := l.retry(ctx, "plan a source", replanTimeout, func() (err error) {
			splits, err = l.steps.Plan(ctx, l.stages[f.Attempt.Stage].Root)
			return err
		})
		if f.At = time.Now(); err != nil {
			return l.abort(err)
		}
	}
	return planlog.New().Replan(l.job(), f, splits)
}

// commit commits the outputs, and returns the command that ends the job. The end of ctx interrupts no try, whose outcome would be unknown.
//
// The state has decided the commit before the first try, so all tries get the same parts. l.tries tells each whether an earlier one may have
// committed. Published follows only a try that found all outputs complete, and Cancel only one that has rolled back.
func (l *loop) commit(ctx context.Context, job *state.Job) state.Command {
	if slices.ContainsFunc(job.Graph.Nodes, func(n plan.Node) bool { return n.WritesStdout() }) {
		l.show()
		l.config.status.printing()
	}
	if slices.ContainsFunc(job.Graph.Nodes, func(n plan.Node) bool { return n.Sink != nil && !n.WritesStdout() }) {
		l.config.status.publishing(l.id)
	}
	parts, quarantine := job.Parts(), job.QuarantineParts()
	var last outcome.Commit
	err := l.retry(ctx, "commit", commitTimeout, func() error {
		last = l.steps.Commit(context.WithoutCancel(ctx), parts, quarantine, l.tries)
		l.tries = l.tries.After(last)
		return last.Cause
	})
	switch {
	case last.Published == outcome.Complete: // cleanup removes any leftovers, or the job logs them
		return state.Published{Job: l.id, At: time.Now()}
	case fault.ClassOf(err) == fault.Cancelled && exec.IsRolledBack(last.Cause) && !l.tries.MayHaveCommitted:
		l.config.status.publishing("")
		l.stepErr = err
		return state.Cancel{Job: l.id, Reason: err.Error(), At: time.Now()}.AfterRollback()
	}
	return l.abort(last.Err)
}

func (l *loop) abort(err error) state.Command {
	l.stepErr = err
	return state.Abort{
		Job: l.id, Class: fault.ClassOf(err), Message: mask.Own().Text(err.Error()), Ending: state.EndingOf(err),
		At: time.Now(),
	}
}

// cleanup removes what the job has staged. It runs even if ctx has ended, but then only once.
func (p *prepared) cleanup(ctx context.Context, succeeded bool) (err error) {
	trying, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*cleanupTimeout)
	defer cancel()
	retrying, stop := context.WithTimeout(ctx, cleanupTimeout) // also if it has rolled back
	defer stop()
	p.retry(retrying, "clean up", cleanupTimeout, func() error { //nolint:errcheck // the last try's own error names what is left
		err = p.steps.Cleanup(trying, succeeded, p.tries)
		return err
	})
	return err
}
