package transport

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	// minInFlight is the lowest limit. Each request backs off by itself as well.
	minInFlight = 8
	// successesPerStep is how many responses raise the limit by one, which makes about 6% for each round trip.
	successesPerStep = 16
	// maxQueued is how long a request waits for admission. Then it is sent anyway, so that a store that has gone silent
	// fails it in time.
	maxQueued = 20 * time.Second
	// limitLifetime is how long a limit lasts after it was halved. One that was set in a quiet moment says little about a later burst.
	limitLifetime = 10 * time.Second
)

// throttle limits the requests in flight once a host has said to slow down. The limit is halved at most once in a round trip, and grows again
// with each success. A request is in flight until its response begins, so a reader that holds a body open blocks no other request.
type throttle struct {
	mu        sync.Mutex
	limit     int // 0: none
	inFlight  int
	successes int
	halvings  int
	halved    time.Time
	queue     []chan struct{} // admitLocked closes each when its request may be sent
}

// permit is the state of a throttle when it let a request pass.
type permit struct {
	halvings int
	limited  bool // it is near its limit, so the request must not be hedged
}

// enter waits until a request may be sent, or until its context ends. The caller must call leave in either case.
func (t *throttle) enter(ctx context.Context) permit {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.limit > 0 && time.Since(t.halved) > limitLifetime {
		t.limit = 0
		t.admitLocked()
	}
	if t.limit == 0 || t.inFlight < t.limit {
		t.inFlight++
		return permit{t.halvings, t.limit > 0 && 2*t.inFlight > t.limit}
	}
	ready := make(chan struct{})
	t.queue = append(t.queue, ready)
	t.mu.Unlock()
	select {
	case <-ready:
	case <-ctx.Done():
	case <-time.After(maxQueued):
	}
	t.mu.Lock()
	if i := slices.Index(t.queue, ready); i >= 0 {
		t.queue = slices.Delete(t.queue, i, i+1)
		t.inFlight++
	}
	return permit{t.halvings, true}
}

// leave ends a request. Its response is nil if there is none.
func (t *throttle) leave(began permit, response *http.Response) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case response == nil:
	case response.StatusCode == http.StatusTooManyRequests || response.StatusCode == http.StatusServiceUnavailable:
		if began.halvings == t.halvings { // earlier requests were sent under the previous limit
			t.limit, t.halvings, t.halved = max(t.inFlight/2, minInFlight), t.halvings+1, time.Now()
		}
	case t.limit > 0:
		if t.successes++; t.successes%successesPerStep == 0 {
			t.limit++
		}
	}
	t.inFlight--
	t.admitLocked()
}

func (t *throttle) admitLocked() {
	for ; len(t.queue) > 0 && (t.limit == 0 || t.inFlight < t.limit); t.inFlight++ {
		close(t.queue[0])
		t.queue = t.queue[1:]
	}
}
