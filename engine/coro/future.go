package coro

import (
	"sync"
	"sync/atomic"
)

// Future is a value that becomes available later. Complete completes a zero Future.
type Future[T any] struct {
	gate  gate
	value T     // read after the gate is open
	err   error // likewise
}

// Complete gives the future its value and wakes the coroutines that wait for it. It may be called from any goroutine, but only once.
func (f *Future[T]) Complete(value T, err error) {
	for _, c := range f.set(value, err) {
		c.wake()
	}
}

// set returns the coroutines to wake.
func (f *Future[T]) set(value T, err error) []*Coroutine {
	f.gate.mu.Lock()
	defer f.gate.mu.Unlock()
	if f.gate.open.Load() {
		panic("coro: a future was completed twice")
	}
	f.value, f.err = value, err
	f.gate.open.Store(true)
	waiting := f.gate.mu.waiting
	f.gate.mu.waiting = nil
	return waiting
}

// call runs fn and completes the future with its result, or with the reason why it did not return.
func (f *Future[T]) call(fn func() (T, error)) {
	var value T
	var err error
	returned := false
	defer func() { f.Complete(value, err) }()
	defer recoverInto(&returned, &err)
	value, err = fn()
	returned = true
}

// Go runs fn, which may block, on an I/O goroutine as soon as one is free. Whatever happens to the coroutine, fn runs once, unless the
// scheduler ends before. The future then fails with ErrStopped.
func Go[T any](c *Coroutine, fn func() (T, error)) *Future[T] {
	f := new(Future[T])
	made := &call{name: c.spec.Name, labels: c.spec.Labels}
	f.gate.call = made
	made.run = func(refused error) {
		if refused != nil {
			var none T
			f.Complete(none, refused)
			return
		}
		made.run = nil // the future outlasts what fn refers to
		f.call(func() (T, error) {
			defer made.returned.Store(true)
			return fn()
		})
	}
	c.scheduler.submit(made)
	return f
}

// Await parks the coroutine until f is complete, and returns its value and error. If the coroutine is cancelled, Await returns the cause at
// once. The function that completes f is then still running: call Join, in a defer, before you release memory or files that it uses.
func Await[T any](c *Coroutine, f *Future[T]) (T, error) {
	if err := c.await(&f.gate); err != nil {
		var none T
		return none, err
	}
	return f.value, f.err
}

// Join is Await that ignores Cancel.
func Join[T any](c *Coroutine, f *Future[T]) (T, error) {
	for !f.gate.enter(c) {
		c.park(joining, &f.gate)
	}
	return f.value, f.err
}

// Do runs fn as Go does and awaits it. If it returns the cause, fn is still running or has not begun yet.
func Do(c *Coroutine, fn func() error) error {
	_, err := Await(c, Go(c, func() (struct{}, error) { return struct{}{}, fn() }))
	return err
}

// gate opens once. Coroutines wait for that.
type gate struct {
	open atomic.Bool
	call *call // that opens it, or nil
	mu   struct {
		sync.Mutex
		waiting []*Coroutine // to be woken; it does no harm if one no longer waits
	}
}

// enter reports whether the gate is open. If it is not, c is woken when it opens.
func (g *gate) enter(c *Coroutine) bool {
	if g.open.Load() {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open.Load() {
		return true
	}
	g.mu.waiting = append(g.mu.waiting, c)
	return false
}

// await returns nil when the gate is open, or the cause. A coroutine that is already cancelled yields first, as in Yield.
func (c *Coroutine) await(g *gate) error {
	want := awaiting
	if c.cancelled() != nil {
		want = ready
	}
	for !g.enter(c) {
		c.park(want, g)
		if cause := c.cancelled(); cause != nil && !g.open.Load() {
			return cause
		}
	}
	return nil
}
