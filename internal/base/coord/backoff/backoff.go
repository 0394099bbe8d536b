// Package backoff computes the pauses between retries: exponential, capped, and with jitter, so that callers that failed
// together do not retry together. It also runs the loops that poll in the background.
package backoff

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"sync"
	"time"
)

// Backoff is a sequence of pauses. Their limit starts at First and doubles up to Max. Each pause is drawn from the upper
// half of its limit.
type Backoff struct {
	First, Max time.Duration

	limit time.Duration // of the previous pause; zero before the first
}

// Next returns the next pause.
func (b *Backoff) Next() time.Duration {
	b.limit = min(max(2*b.limit, b.First), b.Max)
	return b.limit - Jitter(b.limit/2+1)
}

// Jitter returns a random duration below a positive limit. It uses crypto/rand, whose global source tests can seed.
func Jitter(limit time.Duration) time.Duration {
	var b [8]byte
	rand.Read(b[:]) // never fails
	return time.Duration(binary.LittleEndian.Uint64(b[:]) % uint64(limit))
}

// Reset starts the sequence again.
func (b *Backoff) Reset() { b.limit = 0 }

// Wait sleeps for the next pause.
func (b *Backoff) Wait(ctx context.Context) error { return Sleep(ctx, b.Next()) }

// Sleep waits for d. If ctx ends first, it returns the cause.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Go runs f in a goroutine. stop cancels f's context, and waits until f has returned.
func Go(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// Every is like Go, but calls f repeatedly, with a pause before each call.
func Every(ctx context.Context, pause time.Duration, f func(context.Context)) (stop func()) {
	return Go(ctx, func(ctx context.Context) {
		for Sleep(ctx, pause) == nil {
			f(ctx)
		}
	})
}
