package coro

import (
	"cmp"
	"context"
	"iter"
	"runtime/pprof"
	"sync/atomic"
)

// state says what a coroutine is doing.
type state uint8

const (
	ready state = iota
	running
	awaiting // parked until a future or Cancel wakes it
	joining  // parked as well; even if it is cancelled, it parks again until its future is complete
	done
)

func (s state) String() string {
	return [...]string{"ready", "running", "awaiting", "joining", "done"}[s]
}

// Spec names a coroutine and its place in the order.
type Spec struct {
	Name  string // for reports
	Job   string // jobs share the runners equally
	Stage int    // later stages of a job go before earlier ones
	// Labels holds the profiler's labels (see runtime/pprof) for the coroutine and its calls of Go and Do. It may be nil.
	Labels context.Context //nolint:containedctx // only its values are used
}

// Coroutine is a function that releases its runner when it calls Yield, Await, Join or Do. Only that function may call these. The other
// methods may be called from any goroutine.
type Coroutine struct {
	scheduler *Scheduler
	spec      Spec // its Labels are not nil
	queue     *stageQueue
	entry     func(*Coroutine) error
	flag      atomic.Bool
	cause     atomic.Pointer[error] // set once, by Cancel
	clock     clock
	done      chan struct{} // closed when state becomes done
	err       error         // of the entry function; read it only after done is closed

	// Guarded by the scheduler's lock.
	state state
	woken bool  // woken while it was running: it must not park
	index int   // in Scheduler.mu.live
	used  int64 // nanoseconds on runners since it last went to the end of its queue
	turns int64 // how often it has got a runner

	// Passed together with control: the runner writes them before it resumes the coroutine, the coroutine before it gives control back.
	next   func() (struct{}, bool) // nil before the first resume
	yield  func(struct{}) bool
	want   state // ready, awaiting or joining: why the coroutine releases its runner
	forced bool  // it is unwound by force when it next releases its runner

	awaitsOthers bool // only its function uses this: see AwaitOthers
}

// Spawn creates a coroutine and makes it ready. It may be called from any goroutine, at any time. If the context of Run has ended, the
// coroutine is done at once, with the error ErrStopped.
func (s *Scheduler) Spawn(spec Spec, entry func(*Coroutine) error) *Coroutine {
	spec.Labels = cmp.Or(spec.Labels, context.Background())
	c := &Coroutine{scheduler: s, spec: spec, entry: entry, done: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.phase >= draining {
		c.state, c.err = done, ErrStopped
		close(c.done)
		return c
	}
	c.queue = s.mu.queue.join(spec.Job, spec.Stage)
	c.clock.readyAt = s.now()
	c.index = len(s.mu.live)
	s.mu.live = append(s.mu.live, c)
	s.mu.queue.push(c, false)
	s.mu.work.Signal()
	return c
}

// Spawn creates a coroutine with the same name and place in the order as c. It is not cancelled together with c.
func (c *Coroutine) Spawn(labels context.Context, entry func(*Coroutine) error) *Coroutine {
	spec := c.spec
	spec.Labels = labels
	return c.scheduler.Spawn(spec, entry)
}

// Done is closed when the coroutine has ended.
func (c *Coroutine) Done() <-chan struct{} { return c.done }

// Err returns what the entry function returned, once the coroutine has ended. If the function did not return, it is a PanicError or
// ErrGoexit. If the coroutine was cancelled before it began, it is the cause.
func (c *Coroutine) Err() error {
	select {
	case <-c.done:
		return c.err
	default:
		return nil
	}
}

// Turns returns how often the coroutine has had a runner, and whether it is only waiting for another turn.
func (c *Coroutine) Turns() (turns int64, waits bool) {
	c.scheduler.mu.Lock()
	defer c.scheduler.mu.Unlock()
	return c.turns, c.state == ready
}

// Cancel asks the coroutine to end with cause (nil: context.Canceled). Only the first call has an effect. The coroutine goes before others
// of its job, so that it unwinds soon.
func (c *Coroutine) Cancel(cause error) {
	c.scheduler.mu.Lock()
	defer c.scheduler.mu.Unlock()
	if c.state == ready && c.cancelled() == nil {
		c.scheduler.mu.queue.promote(c)
	}
	c.cancelLocked(cause)
}

func (c *Coroutine) cancelLocked(cause error) {
	if c.cause.Load() != nil {
		return
	}
	if cause == nil {
		cause = context.Canceled
	}
	c.cause.Store(&cause)
	c.flag.Store(true)
	c.wakeLocked()
}

// wakeLocked makes a parked coroutine ready. A running one checks for itself before it parks, or is kept from parking.
func (c *Coroutine) wakeLocked() {
	switch c.state {
	case running:
		c.woken = true
	case awaiting, joining:
		c.state = ready
		s := c.scheduler
		c.clock.readyAt = s.now()
		s.mu.queue.push(c, true)
		s.mu.work.Signal()
		s.lingerLocked()
	}
}

func (c *Coroutine) wake() {
	c.scheduler.mu.Lock()
	defer c.scheduler.mu.Unlock()
	c.wakeLocked()
}

// Flag is set when the coroutine should call Yield soon: its quantum is spent, or it has been cancelled.
func (c *Coroutine) Flag() *atomic.Bool { return &c.flag }

// ShouldYield reports whether the flag is set.
func (c *Coroutine) ShouldYield() bool { return c.flag.Load() }

// Yield lets others run first. It returns the cause if the coroutine has been cancelled, and nil otherwise. A cancelled coroutine yields,
// too. So one that ignores the cause does not keep others from unwinding.
func (c *Coroutine) Yield() error {
	c.suspend(ready)
	return c.cancelled()
}

// cancelled returns the cause, or nil.
func (c *Coroutine) cancelled() error {
	if cause := c.cause.Load(); cause != nil {
		return *cause
	}
	return nil
}

// suspend returns control to the runner, which puts the coroutine into the state that it wants.
func (c *Coroutine) suspend(want state) {
	c.want = want
	c.yield(struct{}{})
	if c.forced && want != joining {
		c.err = c.cancelled()
		panic(unwinding{})
	}
}

// resume gives control to the coroutine until it releases the runner, and reports whether it is still alive. If its function calls
// runtime.Goexit, next does so, too.
func (c *Coroutine) resume() bool {
	if c.next == nil {
		if c.err = c.cancelled(); c.err != nil {
			return false
		}
		c.next, _ = iter.Pull(c.body)
	}
	_, alive := c.next()
	return alive
}

// body is the iterator on which the coroutine runs.
func (c *Coroutine) body(yield func(struct{}) bool) {
	c.yield = yield
	pprof.SetGoroutineLabels(c.spec.Labels)
	returned := false
	defer recoverInto(&returned, &c.err)
	c.err = c.entry(c)
	returned = true
}

// Name returns the name that Spec gave it.
func (c *Coroutine) Name() string { return c.spec.Name }

// Scheduler returns the scheduler that spawned it.
func (c *Coroutine) Scheduler() *Scheduler { return c.scheduler }
