package shuffle

import (
	"context"
	"fmt"
	"sync"
	"time"

	"fletch/engine/coro"
	"fletch/internal/coord/backoff"
)

// minTries is how many times a worker is asked, however long each try takes.
const minTries = 3

// retries limits how often something that fails is tried again.
type retries struct {
	limit  time.Duration // from the first failure to the last try
	since  time.Time     // of the first failure
	tries  int           // failed ones
	pauses backoff.Backoff
}

// wait counts a failure and waits until the next try is due or ctx ends. It returns false if there should be no other try, and an error if
// the coroutine is cancelled.
func (r *retries) wait(ctx context.Context, c *coro.Coroutine) (again bool, err error) {
	now := time.Now()
	if r.tries == 0 {
		r.since, r.pauses = now, backoff.Backoff{First: 100 * time.Millisecond, Max: 5 * time.Second}
	}
	r.tries++
	if r.tries >= minTries && now.Sub(r.since) >= r.limit {
		return false, nil
	}
	var over coro.Future[struct{}]
	end := sync.OnceFunc(func() { over.Complete(struct{}{}, nil) })
	timer := time.AfterFunc(r.pauses.Next(), end)
	defer timer.Stop()
	defer context.AfterFunc(ctx, end)()
	_, err = coro.Await(c, &over)
	return err == nil, err
}

// exhausted returns the error of an operation that has run out of retries.
func (r *retries) exhausted(err error) error {
	return fmt.Errorf("%d tries in %v: %w", r.tries, time.Since(r.since).Round(time.Millisecond), err)
}
