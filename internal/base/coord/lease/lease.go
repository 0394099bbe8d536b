// Package lease tells whether the holder of something in shared storage is gone. A holder renews its lease by changing it. Another process
// watches it for one term on its own clock, so no two clocks are compared.
//
// Expiry proves nothing: the holder may only be frozen. It permits a takeover, which must make the old holder's commit fail.
package lease

import (
	"context"
	"crypto/rand"
	"time"

	"fletch/internal/base/coord/backoff"
)

// Lease is what a holder stores.
type Lease struct {
	Term time.Duration `json:"term"`
	// Beat changes with each renewal.
	Beat string `json:"beat"`
	// Process is the holder, as ThisProcess names it. It is empty for a cluster's job.
	Process string `json:"process,omitempty"`
}

// New returns a lease that differs from all others.
func New(term time.Duration, process string) Lease {
	return Lease{Term: term, Beat: rand.Text(), Process: process}
}

// The bounds of the pause between two reads of a lease.
const (
	minPause = 10 * time.Millisecond
	maxPause = time.Second
)

// maxTerm bounds the wait for a lease that was read from storage.
const maxTerm = time.Hour

// Expires watches a lease that the caller has just read, and reports whether it expires. It returns false as soon as read returns another
// one, which is zero if the lease was released.
func Expires(ctx context.Context, seen Lease, read func(context.Context) (Lease, error)) (bool, error) {
	for began := time.Now(); ; {
		// Before the read, so that the lease is known to have been unchanged at a time after its end.
		over := time.Since(began) >= min(seen.Term, maxTerm) || Ended(seen.Process)
		if is, err := read(ctx); err != nil || is != seen {
			return false, err
		}
		if over {
			return true, nil
		}
		if err := backoff.Sleep(ctx, min(max(seen.Term/30, minPause), maxPause)); err != nil {
			return false, err
		}
	}
}
