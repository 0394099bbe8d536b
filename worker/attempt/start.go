package attempt

import (
	"cmp"
	"context"
	"time"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Running is an attempt that runs in a coroutine.
type Running struct {
	Coroutine *coro.Coroutine
	Progress  exec.Progress
	Ordered   time.Time
	cancel    context.CancelCauseFunc // of the context that user code gets
}

// Start starts an attempt of the job called id, and returns at once. When the attempt has ended, ended is called once with
// its outcome, in another goroutine. Start sets spec.Progress and spec.Ordered. A function that never returns leaves that goroutine behind.
func (j *Job) Start(ctx context.Context, scheduler *coro.Scheduler, id string, spec Spec, ended func(plan.Result, error)) *Running {
	ctx, cancel := context.WithCancelCause(labelled(ctx, spec.Task.Stage))
	r := &Running{Ordered: time.Now(), cancel: cancel}
	spec.Progress, spec.Ordered, spec.job = &r.Progress, r.Ordered, id
	var result plan.Result
	var failure error
	r.Coroutine = scheduler.Spawn(coro.Spec{Name: spec.Name, Job: id, Stage: spec.Task.Stage, Labels: ctx}, func(c *coro.Coroutine) error {
		j.Run(ctx, c, spec, func(out plan.Result, err error) { result, failure = out, err })
		return nil
	})
	go func() {
		<-r.Coroutine.Done()
		cancel(nil)
		result.Metrics.RunNanos = time.Since(spec.Ordered).Nanoseconds()
		ended(result, cmp.Or(failure, r.Coroutine.Err())) // the coroutine fails if it is cancelled before it starts, or by a fault of the engine
	}()
	return r
}

// Stop cancels the attempt.
func (r *Running) Stop(cause error) {
	r.Coroutine.Cancel(cause)
	r.cancel(cause)
}
