package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strconv"
	"time"
	"unsafe"

	"fletch/internal/backoff"
	"fletch/internal/ratelimit"
)

// CallError says how an error of a Call's function is handled.
type CallError struct {
	Err   error
	Final bool          // there is no retry
	After time.Duration // if it is positive, the service has asked for a pause
}

func (e *CallError) Error() string { return e.Err.Error() }
func (e *CallError) Unwrap() error { return e.Err }

// callPanic is a panic on the goroutine of a call.
type callPanic struct {
	*PanicError
	stack []byte
}

// CallLimit is a rate limit of a Call. Its functions may be nil.
type CallLimit struct {
	Name   string
	Rate   float64
	Per    time.Duration
	Weight func(request unsafe.Pointer) int
	Key    func(request unsafe.Pointer) string
}

const (
	// MinCallPause is the shortest pause that a service can ask for, so that it is not asked again and again at once.
	MinCallPause = 100 * time.Millisecond
	// rateMargin lengthens the period of a rate limit. Calls reach the service a little closer together than they begin, and one that is
	// refused for that pauses all others.
	rateMargin = 25 * time.Millisecond

	firstRetryPause   = 250 * time.Millisecond
	longestRetryPause = 30 * time.Second
)

// serve is the goroutine of a call. A panic of the job's code is a failure for good.
func (d *dispatcher) serve(c *call) {
	c.err = ErrGoexit
	defer func() {
		if v := recover(); v != nil {
			c.err = &callPanic{&PanicError{v}, debug.Stack()}
		}
		d.inbox.put(c)
	}()
	c.err = d.retry(c)
}

// retry makes attempts at a call until one succeeds, and otherwise returns the last error.
func (d *dispatcher) retry(c *call) error {
	pauses := backoff.Backoff{First: firstRetryPause, Max: longestRetryPause}
	for attempts := 1; ; attempts++ {
		err := d.attempt(c)
		if _, marked := errors.AsType[*CallError](err); err == nil || marked || attempts == d.Attempts {
			return err
		}
		d.pausing.Add(1)
		err = backoff.Sleep(d.starting, pauses.Next())
		if d.pausing.Add(-1); err != nil {
			return err
		}
	}
}

// attempt waits for a permit, and calls the function until the service no longer asks for a pause. The permit comes before the rate limits,
// as a call has to begin at the time that they grant.
func (d *dispatcher) attempt(c *call) error {
	t := d.task
	if err := t.Calls.acquire(d.starting); err != nil {
		return err
	}
	defer t.Calls.release()
	if !c.called {
		t.Calls.begun.Add(int64(len(c.keys)))
		if d.queued.Add(-1) == d.mostQueued()/2 {
			d.inbox.wake()
		}
	}
	charges, pausing, err := d.charges(c)
	for err == nil {
		if err := d.awaitLimits(charges); err != nil {
			return err
		}
		if err = d.invoke(c); err == nil {
			d.saver.add(c)
			return nil
		}
		marked, ok := errors.AsType[*CallError](err)
		if !ok || marked.Final {
			return err
		}
		if marked.After > ratelimit.MaxPause-c.paused {
			return fmt.Errorf("the service has asked to wait for more than an hour: %w", err)
		}
		c.paused, err = c.paused+marked.After, nil
		for _, bucket := range pausing {
			t.Limits.Pause(bucket, marked.After)
		}
	}
	return err
}

// awaitLimits returns when a call may begin.
func (d *dispatcher) awaitLimits(charges []ratelimit.Charge) error {
	asked := time.Now()
	err := d.task.Limits.Wait(d.starting, charges)
	d.task.Progress.Calls.LimitWaitNanos.Add(int64(time.Since(asked)))
	return cmp.Or(err, context.Cause(d.starting))
}

// invoke calls the function.
func (d *dispatcher) invoke(c *call) (err error) {
	ctx, cancel := context.WithTimeout(context.WithValue(d.running, callKeysKey{}, c), d.Timeout)
	inFlight := &d.task.Progress.Calls.InFlight
	if c.called {
		d.task.Progress.Calls.Retried.Add(1)
	}
	c.called = true
	d.task.Progress.Calls.Started.Add(1)
	inFlight.Add(1)
	c.deadline.Store(int64(time.Since(d.began) + d.Timeout))
	defer func() {
		c.deadline.Store(0)
		inFlight.Add(-1)
		cancel()
	}()
	c.results, err = d.Func(ctx, c.requests.First, len(c.keys))
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("no answer within the Timeout of %v: %w", d.Timeout, err)
	}
	return err
}

// charges returns what a call costs in each of its rate limits, and the buckets that pause if the service asks for that.
func (d *dispatcher) charges(c *call) (charges []ratelimit.Charge, paused []ratelimit.Bucket, err error) {
	if len(d.Limits) == 0 {
		own := ratelimit.BucketOf("", d.task.Job+"/"+strconv.Itoa(d.Node)) // no limit of a job has an empty name
		return []ratelimit.Charge{{Bucket: own}}, []ratelimit.Bucket{own}, nil
	}
	anyKey := slices.ContainsFunc(d.Limits, func(l CallLimit) bool { return l.Key != nil })
	for i := range d.Limits {
		l, key := &d.Limits[i], ""
		if l.Key != nil {
			key = l.Key(c.requests.First)
		}
		cost, err := l.cost(c)
		if err != nil {
			return nil, nil, &CallError{Err: err, Final: true}
		}
		charges = append(charges, ratelimit.Charge{Bucket: ratelimit.BucketOf(l.Name, key), Cost: cost})
		if l.Key != nil || !anyKey {
			paused = append(paused, charges[i].Bucket)
		}
	}
	return charges, paused, nil
}

// cost returns for how long a call uses up the limit.
func (l *CallLimit) cost(c *call) (time.Duration, error) {
	if l.Rate == 0 {
		return 0, nil
	}
	weight := 1.0
	if l.Weight != nil {
		weight = 0
		for i := range c.keys {
			weight += float64(max(l.Weight(c.requests.At(i)), 0))
		}
	}
	if float64(l.Per)*weight/l.Rate > float64(ratelimit.MaxCost) {
		return 0, fmt.Errorf("the call weighs %v, which is more than the rate limit %q allows in a day", weight, l.Name)
	}
	return min(time.Duration(float64(l.Per+min(rateMargin, l.Per/40))*weight/l.Rate), ratelimit.MaxCost), nil
}
