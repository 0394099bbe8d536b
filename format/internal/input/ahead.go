package input

import (
	"errors"

	"fletch/engine/coro"
)

// Start starts a read that runs in parallel with the caller. await returns its result, or an error as soon as the task
// is cancelled. join waits until the read has ended in any case.
type Start[B any] func(read func() (B, error)) (await, join func() (B, error))

// ReadAhead reads on the I/O goroutines while the coroutine works.
func ReadAhead[B any](c *coro.Coroutine) Start[B] {
	return func(read func() (B, error)) (await, join func() (B, error)) {
		f := coro.Go(c, read)
		return func() (B, error) { return coro.Await(c, f) }, func() (B, error) { return coro.Join(c, f) }
	}
}

// Ahead is the one read that a reader may have in progress. The zero value has none.
type Ahead[B any] struct {
	again       func()
	await, join func() (B, error) // nil unless a read is pending
}

// Begin starts a read.
func (a *Ahead[B]) Begin(start Start[B], read func() (B, error)) {
	a.again = func() { a.await, a.join = start(read) }
	a.again()
}

// Pending reports whether a read has begun whose result was not taken.
func (a *Ahead[B]) Pending() bool { return a.await != nil }

// Await returns the result. Only the coroutine can wait for memory, so it does that for a read that lacks some.
func (a *Ahead[B]) Await() (B, error) {
	for {
		result, err := a.await()
		if err == nil {
			*a = Ahead[B]{}
		}
		short, ok := errors.AsType[*shortage](err)
		if !ok {
			return result, err
		}
		if err := short.hold.Await(short.missing, short.purpose); err != nil {
			return result, err
		}
		a.again()
	}
}

// Discard waits until a pending read has ended.
func (a *Ahead[B]) Discard() {
	if a.Pending() {
		a.join() //nolint:errcheck // neither the result nor its error matters any more
		*a = Ahead[B]{}
	}
}
