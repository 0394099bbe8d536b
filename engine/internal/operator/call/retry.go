package call

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"fletch/engine/exec"
	"fletch/internal/base/coord/backoff"
)

// Error says how an error of a Call's function is handled.
type Error struct {
	Err   error
	Final bool          // there is no retry
	After time.Duration // if it is positive, the service has asked for a pause
	// Unauthorized says that the service has rejected the credentials, so the request is not to blame. OfRequest says that the request is,
	// so the service works.
	Unauthorized, OfRequest bool
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// InProgressError says that the service is still working on an earlier attempt at the same call. For as long as the call's Timeout, it uses
// up no attempt.
type InProgressError struct{ Err error }

func (e *InProgressError) Error() string { return e.Err.Error() }
func (e *InProgressError) Unwrap() error { return e.Err }

// callPanic is a panic on the goroutine of a call.
type callPanic struct {
	error
	stack   []byte
	faulted bool // see exec.IsMemoryFault
}

func (p *callPanic) Unwrap() error { return p.error }

const (
	firstRetryPause   = 250 * time.Millisecond
	longestRetryPause = 30 * time.Second
)

// serveAll is the goroutine of a call, and then of others. Growing a new stack for each would cost as much as the rest of the engine's work.
func (d *dispatcher) serveAll(first *call) {
	debug.SetPanicOnFault(true)
	d.serve(first)
	for c := range d.idle {
		d.serve(c)
	}
}

// serve makes a call. A panic of the job's code is a failure for good.
func (d *dispatcher) serve(c *call) {
	c.err = exec.ErrGoexit
	defer func() {
		if v := recover(); v != nil {
			c.err = &callPanic{exec.ErrorOfPanic(v), debug.Stack(), exec.IsMemoryFault(v)}
		}
		d.setQueued(c, false)
		d.inbox.put(c)
	}()
	c.err = d.retry(c)
}

// retry makes attempts at a call until one succeeds, and otherwise returns the last error.
func (d *dispatcher) retry(c *call) error {
	limits, err := d.limitsOf(c)
	if err != nil {
		return err
	}
	defer d.leave(&limits)
	var inProgress time.Time // when the service first said so
	pauses := backoff.Backoff{First: firstRetryPause, Max: longestRetryPause}
	for attempts := d.Attempts; ; {
		alone, again, err := d.attempt(c, &limits)
		if alone > 0 {
			if err := d.waitAlone(&limits.refused, alone); err != nil {
				return err
			}
		}
		if again {
			continue
		}
		_, waits := errors.AsType[*InProgressError](err)
		if waits {
			inProgress = cmp.Or(inProgress, time.Now())
			waits = time.Since(inProgress) < d.Timeout
		}
		if !waits && (!errors.Is(err, exec.ErrOpening) || !d.program.Opening()) { // a model may take longer to load than a call may take
			attempts--
		}
		if _, marked := errors.AsType[*Error](err); err == nil || marked || attempts == 0 {
			return err
		}
		if d.starting.Err() == nil && d.shared.retryLogged.due() {
			d.task.Log.Info("a call has failed, and is retried", "calls", d.Name, "error", errorText(err))
		}
		d.pausing.Add(1)
		err = backoff.Sleep(d.starting, pauses.Next())
		if d.pausing.Add(-1); err != nil {
			return err
		}
	}
}

// attempt calls the function once it may. If the service has asked for a pause, the call is to be made again, after the time alone.
func (d *dispatcher) attempt(c *call, limits *callLimits) (alone time.Duration, again bool, err error) {
	if err := d.admit(c, limits); err != nil {
		return 0, false, err
	}
	defer d.shared.release()
	d.shared.unsaved.Add(1)
	defer d.shared.unsaved.Add(-1)
	err = d.invoke(c, limits.line)
	if refusal, ok := errors.AsType[*Error](err); ok && !refusal.Final {
		alone, err = d.pause(c, limits, refusal.After, err)
		return alone, err == nil, err
	}
	if limits.line.refusals.answered(&limits.refused, err == nil); err == nil {
		d.saver.add(c)
	}
	return 0, false, err
}

// invoke calls the function.
func (d *dispatcher) invoke(c *call, line *callLine) (err error) {
	ctx, cancel := context.WithTimeout(context.WithValue(d.running, callKeysKey{}, c), d.Timeout)
	inFlight := &d.task.Progress.Calls.InFlight
	if c.called {
		d.task.Progress.Calls.Retried.Add(1)
	}
	c.called = true
	d.task.Progress.Calls.Started.Add(1)
	inFlight.Add(1)
	line.refusals.inFlight.Add(1)
	c.deadline.Store(int64(time.Since(d.began) + d.Timeout))
	defer func() {
		c.deadline.Store(0)
		inFlight.Add(-1)
		line.refusals.inFlight.Add(-1)
		cancel()
	}()
	c.results, err = d.Func(ctx, c.requests.First, len(c.keys))
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("no answer within the Timeout of %v: %w", d.Timeout, err)
	}
	return err
}
