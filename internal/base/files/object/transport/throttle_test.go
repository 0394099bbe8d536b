package transport

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestThrottle sends many requests to a store that serves few at once, and later any number.
func TestThrottle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const senders, latency = 100, 30 * time.Millisecond
		var capacity, serving, refused atomic.Int64
		s := newServer(t, func(ctx context.Context, _ int64, w io.Writer) {
			status := http.StatusOK
			if serving.Add(1) > capacity.Load() {
				status = http.StatusServiceUnavailable
				refused.Add(1)
			}
			time.Sleep(latency)
			serving.Add(-1)
			reply(ctx, w, 0, status, "")
		})
		send := func(each int) (inRow int) {
			var all sync.WaitGroup
			began := time.Now()
			for range senders {
				all.Go(func() {
					for range each {
						if _, _, err := s.fetch(t.Context(), http.MethodGet); err != nil {
							t.Error(err)
						}
					}
				})
			}
			all.Wait()
			return int(time.Since(began) / latency)
		}
		capacity.Store(30)
		if inRow := send(15); refused.Load() > 150 || inRow > 100 {
			t.Errorf("%d of 1500 requests were refused, in %d round trips", refused.Load(), inRow)
		}
		capacity.Store(senders)
		send(15)
		if inRow := send(1); inRow != 1 {
			t.Errorf("the limit has not recovered: %d round trips", inRow)
		}
	})
}

// TestThrottleExpires has a store that throttles one request of an idle process. That must not slow down a later burst.
func TestThrottleExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(ctx context.Context, number int64, w io.Writer) {
			if number == 1 {
				reply(ctx, w, 0, http.StatusServiceUnavailable, "")
			} else {
				reply(ctx, w, time.Minute, http.StatusOK, "")
			}
		})
		s.fetch(t.Context(), http.MethodPut)
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() { s.fetch(t.Context(), http.MethodPut) })
		}
		time.Sleep(maxQueued - time.Second)
		all.Go(func() { s.fetch(t.Context(), http.MethodPut) })
		if synctest.Wait(); s.requests.Load() != 102 {
			t.Errorf("%d of 102 requests were sent", s.requests.Load())
		}
		all.Wait()
	})
}

// TestThrottleQueue has a store that throttles, and then goes silent. Waiting requests can be cancelled, and are sent in the end.
func TestThrottleQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(ctx context.Context, number int64, w io.Writer) {
			if number == 1 {
				reply(ctx, w, 0, http.StatusTooManyRequests, "")
			}
			<-ctx.Done()
		})
		s.fetch(t.Context(), http.MethodPut)
		var all sync.WaitGroup
		for range 2 * minInFlight {
			all.Go(func() { s.fetch(t.Context(), http.MethodPut) })
		}
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, _, err := s.fetch(ctx, http.MethodPut); !errors.Is(err, context.DeadlineExceeded) || s.requests.Load() != 1+minInFlight {
			t.Errorf("%d requests; the cancelled one ends with %v", s.requests.Load(), err)
		}
		if time.Sleep(maxQueued); s.requests.Load() != 1+2*minInFlight {
			t.Errorf("%d requests", s.requests.Load())
		}
		if all.Wait(); s.host("127.0.0.1").throttle.inFlight != 0 {
			t.Error("requests are still counted")
		}
	})
}
