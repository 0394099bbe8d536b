package call

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/coord/ratelimit"
)

// Limit is a rate limit of a Call. Its functions may be nil.
type Limit struct {
	Name   string
	Rate   float64
	Per    time.Duration
	Weight func(request unsafe.Pointer) int
	Key    func(request unsafe.Pointer) string
}

const (
	// MinPause is the shortest pause that a service can ask for, so that it is not asked again and again at once.
	MinPause = 100 * time.Millisecond
	// The period of a rate limit is lengthened by a fortieth, up to rateMargin. Calls reach the service a little closer together than they
	// begin, and one that is refused for that pauses all others.
	rateMargin = 250 * time.Millisecond
	// The calls that use the first warmUp of a rate cost an eighth more. They have to open connections, and so arrive later still.
	warmUp = time.Second
	// turnsFor is for how long the calls that have a turn can use a key's rate. It covers a round trip to the leader.
	turnsFor = 50 * time.Millisecond
	// longestWaitAlone limits the time between the attempts at a refused request while the task has other calls to start.
	longestWaitAlone = 10 * time.Minute
)

// errRefused fails the job. Failing only the request would send the rest of the input to a service whose quota is used up.
var errRefused = errors.New("the service refuses all calls for more than an hour")

// callLimits is how the rate limits apply to one call.
type callLimits struct {
	charges []ratelimit.Charge
	pauses  []ratelimit.Bucket // if the service asks for a pause
	line    *callLine
	refused refusedCall
}

// limitsOf returns the limits of a call. The caller must call leave.
func (d *dispatcher) limitsOf(c *call) (l callLimits, err error) {
	l.charges = append(make([]ratelimit.Charge, 0, 1+len(d.Limits)), ratelimit.Charge{Bucket: d.bucket})
	keyed := slices.ContainsFunc(d.Limits, func(l Limit) bool { return l.Key != nil })
	var highest time.Duration
	for i := range d.Limits {
		limit, key := &d.Limits[i], ""
		if limit.Key != nil {
			key = limit.Key(c.requests.First)
		}
		charge := ratelimit.Charge{Bucket: ratelimit.BucketOf(limit.Name, key)}
		if charge.Cost, err = limit.cost(c); err != nil {
			return l, err
		}
		l.charges, highest = append(l.charges, charge), max(highest, charge.Cost)
		if limit.Key != nil || !keyed {
			l.pauses = append(l.pauses, charge.Bucket)
		}
	}
	if share := warmUp * time.Duration(d.permits) / time.Duration(d.spec.Concurrency); time.Duration(d.charged.Load()) < share {
		d.charged.Add(int64(highest))
		for i := range l.charges {
			l.charges[i].Cost += min(l.charges[i].Cost, share) / 8
		}
	}
	if l.pauses == nil {
		l.pauses = []ratelimit.Bucket{d.bucket}
	}
	turns := 0
	if keyed {
		turns = 1 + min(int(turnsFor/cmp.Or(highest, time.Hour)), d.permits)
	}
	l.line = d.shared.join(l.pauses[0], turns)
	return l, nil
}

// leave undoes limitsOf when the call has ended.
func (d *dispatcher) leave(l *callLimits) {
	if l.refused.count >= persistent {
		d.refused.Add(-1)
	}
	l.line.refusals.forget(&l.refused)
	d.shared.leave(l.line)
}

// cost returns for how long a call uses up the limit.
func (l *Limit) cost(c *call) (time.Duration, error) {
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

// weigh adds a request to the weights of a batch. It returns false if a limit would not allow that batch in a whole period.
func (d *dispatcher) weigh(weights []float64, request unsafe.Pointer) (fits bool) {
	defer func() { fits = recover() != nil || fits }() // Weight panics again in limitsOf, where that fails only this call
	fits = true
	for i, l := range d.Limits {
		if l.Weight != nil && l.Rate > 0 {
			weights[i] += float64(max(l.Weight(request), 0))
			fits = fits && weights[i] <= l.Rate
		}
	}
	return fits
}

// admit returns with a permit when a call may begin. Of a key, only the few calls that have a turn wait with a permit, and none does during
// a pause. Otherwise one slow or paused key would collect all permits.
func (d *dispatcher) admit(c *call, l *callLimits) error {
	if l.line.turns == nil {
		return d.awaitLimits(c, l, d.task.Limits.Wait)
	}
	if err := d.awaitTurn(c, l.line); err != nil {
		return err
	}
	defer func() { <-l.line.turns }()
	for {
		if err := l.line.refused.Load(); err != nil {
			return *err
		}
		if err := d.awaitLimits(c, l, d.task.Limits.WaitUnlessPaused); !errors.Is(err, ratelimit.ErrPaused) {
			return err
		}
		if err := d.awaitPauses(l); err != nil {
			return err
		}
	}
}

// awaitLimits takes a permit, and keeps it if wait succeeds. The permit comes first, as the call has to begin at the time that the limits grant.
func (d *dispatcher) awaitLimits(c *call, l *callLimits, wait func(context.Context, []ratelimit.Charge) error) error {
	d.setQueued(c, true)
	err := d.shared.acquire(d.starting)
	if d.setQueued(c, false); err != nil {
		return err
	}
	defer d.countWait(time.Now())
	if err = cmp.Or(wait(d.starting, l.charges), context.Cause(d.starting)); err != nil {
		d.shared.release()
	}
	return err
}

func (d *dispatcher) awaitPauses(l *callLimits) error {
	free := slices.Clone(l.charges)
	for i := range free {
		free[i].Cost = 0
	}
	d.inLine.Add(1)
	defer d.inLine.Add(-1)
	defer d.countWait(time.Now())
	return d.task.Limits.Wait(d.starting, free)
}

func (d *dispatcher) countWait(since time.Time) {
	d.task.Progress.Calls.LimitWaitNanos.Add(int64(time.Since(since)))
}

func (d *dispatcher) awaitTurn(c *call, line *callLine) error {
	select {
	case line.turns <- struct{}{}:
		return nil
	default:
	}
	d.inLine.Add(1)
	defer d.inLine.Add(-1)
	d.setQueued(c, false)
	select {
	case line.turns <- struct{}{}:
		return nil
	case <-d.starting.Done():
		return context.Cause(d.starting)
	}
}

// pause handles a call's refusal, usually by pausing all calls that share its limits. It returns for how long the call has to wait by itself
// instead, or an error if waiting is no longer worthwhile.
func (d *dispatcher) pause(c *call, l *callLimits, pause time.Duration, err error) (alone time.Duration, _ error) {
	f := refusal{now: time.Now(), pause: pause, calls: int(l.line.users.Load()), drained: d.drained.Load(), stalled: d.stalled.Load()}
	l.refused.known = pause <= ratelimit.MaxPause && d.earlier.hasRefused(c) // a longer pause means that the quota is used up
	v := l.line.refusals.judge(&l.refused, f)
	if v == failAlone || v == failLate {
		d.saver.refuse(c)
	}
	if l.refused.count == persistent {
		d.refused.Add(1)
	}
	switch {
	case v == failAlone:
		return 0, fmt.Errorf("the service keeps refusing this request, but has answered others: %w", err)
	case v == failAll && l.line.turns == nil:
		return 0, fmt.Errorf("%w: %w (run the job again later; if only some requests are refused, give a rate limit a Key, or make their errors Final)", errRefused, err)
	case v == failAll || v == failLate:
		if err = fmt.Errorf("the service has asked to wait for more than an hour: %w", err); v == failAll {
			l.line.refused.Store(&err)
		}
		return 0, err
	}
	if d.shared.pauseLogged.due() {
		refused, failsIn := l.line.refusals.outlook(&l.refused, f.now)
		d.task.Log.Info("the service has asked for a pause", "calls", d.Name, "pause", pause, "error", errorText(err), "alone", v == waitAlone,
			"request", exec.Excerpt(d.request.Interface(c.requests.First)), "refused_calls", refused, "fails_in", failsIn.Round(time.Second))
	}
	if v == waitAlone {
		return pause, nil
	}
	for _, bucket := range l.pauses {
		d.task.Limits.Pause(bucket, pause)
	}
	return 0, nil
}

// waitAlone delays a refused call for at least the pause that the service has asked for. The delay grows with the time since the first
// refusal, and faster while the task has other calls to start, so that hopeless requests use up little of a rate limit.
func (d *dispatcher) waitAlone(c *refusedCall, pause time.Duration) error {
	began := time.Now()
	d.inLine.Add(1)
	defer d.inLine.Add(-1)
	defer d.countWait(began)
	age := began.Sub(c.first)
	err := backoff.Sleep(d.starting, max(pause, min(age/16, longestRetryPause)))
	for err == nil && !d.stalled.Load() && time.Since(began) < min(age, longestWaitAlone) {
		err = backoff.Sleep(d.starting, time.Second)
	}
	return err
}
