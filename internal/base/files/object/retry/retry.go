// Package retry retries transient failures of requests to a store: throttling, overload and lost connections.
// Package transport says which failures of HTTP are transient.
package retry

import (
	"context"
	"errors"
	"fmt"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/diag/outage"
)

// MaxElapsed is how long Do keeps retrying. An outage of a minute must not fail a job.
const MaxElapsed = 2 * time.Minute

// maxElapsedUnreached replaces MaxElapsed if the host has never answered this process, so that a mistyped address fails soon.
const maxElapsedUnreached = 20 * time.Second

const (
	firstPause   = 250 * time.Millisecond
	longestPause = 16 * time.Second
)

// transientError is an error that a retry may fix.
type transientError struct {
	error
	pause time.Duration // requested by the store
}

func (e *transientError) Unwrap() error { return e.error }

// Transient marks err as retryable. Do waits for at least pause before it retries.
func Transient(err error, pause time.Duration) error { return &transientError{err, pause} }

// IsTransient reports whether an error has this mark. Do keeps it when it gives up.
func IsTransient(err error) bool {
	_, ok := errors.AsType[*transientError](err)
	return ok
}

// neverReachedError is an error of a request to a host that has never answered.
type neverReachedError struct{ error }

func (e *neverReachedError) Unwrap() error { return e.error }

// NeverReached marks the error of a request to a host that has never answered this process, unless the store was Reached.
func NeverReached(ctx context.Context, err error) error {
	if ctx.Value(reachedKey{}) != nil {
		return err
	}
	return &neverReachedError{err}
}

// IsNeverReached reports whether an error has this mark.
func IsNeverReached(err error) bool {
	_, ok := errors.AsType[*neverReachedError](err)
	return ok
}

type reachedKey struct{}

// Reached returns a context for requests to a store that has answered another process of the job. Its address is known to be right, so Do
// retries for the full MaxElapsed.
func Reached(ctx context.Context) context.Context { return context.WithValue(ctx, reachedKey{}, true) }

// SlowTimeout is how long a store may be silent during a Slow request.
const SlowTimeout = 15 * time.Minute

type slowKey struct{}

// Slow returns a context for a request that a store may work on for minutes before it answers, such as completing an upload. Giving up earlier
// and sending it again would never succeed.
func Slow(ctx context.Context) context.Context { return context.WithValue(ctx, slowKey{}, true) }

// IsSlow reports whether a context comes from Slow.
func IsSlow(ctx context.Context) bool { return ctx.Value(slowKey{}) != nil }

type resumableKey struct{}

// Resumable returns a context for a range request whose caller asks for the rest if the body fails. The transport then
// fails a body that is much slower than its peers, so no byte is fetched twice.
func Resumable(ctx context.Context) context.Context {
	return context.WithValue(ctx, resumableKey{}, true)
}

// IsResumable reports whether a context comes from Resumable.
func IsResumable(ctx context.Context) bool { return ctx.Value(resumableKey{}) != nil }

type guardKey struct{}

// Guarded returns a context with which Do calls guard before each retry, and ends with its error.
func Guarded(ctx context.Context, guard func() error) context.Context {
	return context.WithValue(ctx, guardKey{}, guard)
}

type observerKey struct{}

// Observed returns a context with which Do calls observe after each transient failure. Such a request may still take
// effect, whatever becomes of its retries.
func Observed(ctx context.Context, observe func()) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// Do calls try until it succeeds, fails with an error that is not marked Transient, or MaxElapsed has passed. It gives up sooner on a
// NeverReached error. It backs off exponentially with jitter, so that many tasks do not retry at once. store is the name under which
// an outage is reported, such as s3://bucket. For that, try must send its request with the context that it gets.
func Do(ctx context.Context, store string, try func(context.Context) error) error {
	ctx, request := outage.Begin(ctx, store)
	defer request.End()
	begin, pauses := time.Now(), backoff.Backoff{First: firstPause, Max: longestPause}
	for first := true; ; first = false {
		err := try(ctx)
		if first && IsSlow(ctx) { // or the try could use up all the time
			begin = time.Now()
		}
		p, ok := errors.AsType[*transientError](err)
		if !ok {
			return err
		}
		if observe, ok := ctx.Value(observerKey{}).(func()); ok {
			observe()
		}
		wait := max(p.pause, pauses.Next())
		limit := MaxElapsed
		if IsNeverReached(err) {
			limit = maxElapsedUnreached
		}
		if time.Since(begin)+wait > limit {
			return fmt.Errorf("%w (tried for %s)", err, time.Since(begin).Round(time.Second))
		}
		request.Retry(begin)
		if cause := backoff.Sleep(ctx, wait); cause != nil {
			return fmt.Errorf("%w: %w", cause, err)
		}
		if guard, ok := ctx.Value(guardKey{}).(func() error); ok {
			if err := guard(); err != nil {
				return err
			}
		}
	}
}
