// Package retry repeats what fails for a moment: requests to a store that throttles, is overloaded or can't be reached. It knows HTTP, but no
// store.
package retry

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"

	"fletch/internal/backoff"
)

// MaxElapsed is how long Do goes on trying. A store that is gone for a minute fails no job.
const MaxElapsed = 2 * time.Minute

// maxElapsedUnreached is how long Do goes on trying if the host has never answered this process. An address with a mistake should not cost minutes.
const maxElapsedUnreached = 20 * time.Second

const (
	firstPause   = 250 * time.Millisecond
	longestPause = 16 * time.Second
)

// transientError is an error that a further try may not have.
type transientError struct {
	error
	pause time.Duration // which the store has asked for
}

func (e *transientError) Unwrap() error { return e.error }

// Transient marks err as one that Do tries again after. It waits for at least the pause.
func Transient(err error, pause time.Duration) error { return &transientError{err, pause} }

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

// Reached returns a context for requests to a store that has answered another process of the job. Its address has no mistake, so Do keeps all
// its patience.
func Reached(ctx context.Context) context.Context { return context.WithValue(ctx, reachedKey{}, true) }

// Do calls try until it succeeds, fails with an error that is not marked as Passing, or Patience is over. That is shorter if the error is Silent.
// The pauses grow, and differ at random, so that many tasks do not come back at the same moment.
func Do(ctx context.Context, try func() error) error {
	begin, pauses := time.Now(), backoff.Backoff{First: firstPause, Max: longestPause}
	for {
		err := try()
		p, ok := errors.AsType[*transientError](err)
		if !ok {
			return err
		}
		wait := max(p.pause, pauses.Next())
		limit := MaxElapsed
		if IsNeverReached(err) {
			limit = maxElapsedUnreached
		}
		if time.Since(begin)+wait > limit {
			return fmt.Errorf("%w (tried for %s)", err, time.Since(begin).Round(time.Second))
		}
		if cause := backoff.Sleep(ctx, wait); cause != nil {
			return fmt.Errorf("%w: %w", cause, err)
		}
	}
}

// IsTransientStatus tells whether an HTTP status is that of a failure that may pass.
func IsTransientStatus(code int) bool {
	switch code {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusBadGateway,
		http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

// After returns the pause that an answer asks for, or 0.
func After(header http.Header) time.Duration {
	seconds, err := strconv.Atoi(header.Get("Retry-After"))
	if err != nil || seconds < 0 || seconds > int(MaxElapsed/time.Second) {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

// Connection marks the error of a request that got no answer, or only a part of one, as Passing. A certificate that this machine does not trust
// stays so. So does an endpoint with a mistake: a host that has never answered and that nobody knows, or one that does not speak TLS.
func Connection(err error) error {
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok || errors.Is(err, http.ErrSchemeMismatch) {
		return err
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound && IsNeverReached(err) {
		return err
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return err
	}
	return Transient(err, 0)
}
