package shuffle

import (
	"context"
	"fmt"
	"sync"
	"time"

	"fletch/engine/coro"
	"fletch/internal/base/coord/backoff"
)

// minTries is how many times a worker is asked, however long each try takes.
const minTries = 3

// retries limits how often something that fails is tried again.
type retries struct {
	since  time.Time // of the first failure
	tries  int       // failed ones
	pauses backoff.Backoff
}

// wait counts a failure of a stream, and waits until the next try is due or the reader has ended. It returns an error
// if there should be no other try, or if the coroutine is cancelled.
func (r *retries) wait(reader *remote, s *stream, partition int, failure error) error {
	if final(failure) {
		return s.blame(failure, partition)
	}
	if r.tries == 0 {
		r.since, r.pauses = time.Now(), backoff.Backoff{First: 100 * time.Millisecond, Max: 5 * time.Second}
	}
	r.tries++
	if spent := time.Since(r.since); r.tries >= minTries && spent >= reader.store.config.RetryTimeout {
		return s.blame(fmt.Errorf("%d tries in %v: %w", r.tries, spent.Round(time.Millisecond), failure), partition)
	}
	var over coro.Future[struct{}]
	end := sync.OnceFunc(func() { over.Complete(struct{}{}, nil) })
	timer := time.AfterFunc(r.pauses.Next(), end)
	defer timer.Stop()
	defer context.AfterFunc(reader.ctx, end)()
	_, err := coro.Await(reader.c, &over)
	return err
}
