package coro

import (
	"context"
	"runtime/pprof"
	"sync/atomic"
)

// call is a function that runs concurrently with the coroutine that made it.
type call struct {
	name string             // of that coroutine
	run  func(refuse error) // runs the function, or fails it with refuse
	// labels are those of Spec. A call that starts at once inherits the current ones of its coroutine instead, which may say more.
	labels context.Context //nolint:containedctx // only its values are used
	waited bool            // submit has returned; guarded by the scheduler's lock
	// returned is set before the result is delivered. From then on the call is not stuck, even if its thread is descheduled for the whole grace period.
	returned atomic.Bool
	// When its goroutine was created, and when that began to run. Both are zero with a seed.
	launched, started int64
}

// callQueue holds the calls that have not returned. Each runs on a new goroutine, so a call that ends its goroutine does no harm to others.
// With a seed, calls run on the runner.
type callQueue struct {
	waiting ring[*call]
	running map[*call]struct{}
}

func (q *callQueue) empty() bool { return q.waiting.count == 0 && len(q.running) == 0 }

func (s *Scheduler) submit(c *call) {
	s.mu.Lock()
	if s.mu.phase == ended {
		s.mu.Unlock()
		c.run(ErrStopped)
		return
	}
	s.mu.calls.waiting.push(c)
	s.launchLocked()
	c.waited = true
	s.mu.Unlock()
}

// launchLocked starts as many waiting calls as may run.
func (s *Scheduler) launchLocked() {
	if s.mu.random != nil {
		s.mu.work.Signal()
		return
	}
	calls := &s.mu.calls
	for s.mu.phase != created && calls.waiting.count > 0 && len(calls.running) < s.config.IO {
		c := calls.waiting.pop(nil)
		calls.running[c] = struct{}{}
		waited := c.waited
		c.launched = s.now()
		s.wg.Go(func() {
			c.started = s.now()
			if waited {
				pprof.SetGoroutineLabels(c.labels)
			}
			s.serve(c)
		})
	}
}

// drawLocked decides, with a seed, whether a waiting call runs before the next coroutine, and which one.
func (s *Scheduler) drawLocked() *call {
	calls, random := &s.mu.calls, s.mu.random
	if random == nil || calls.waiting.count == 0 || len(s.mu.queue.heap) > 0 && random.IntN(2) == 0 {
		return nil
	}
	c := calls.waiting.pop(random)
	calls.running[c] = struct{}{}
	return c
}

// serve runs a call that has been counted as running. The call may end the goroutine.
func (s *Scheduler) serve(c *call) {
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.mu.calls.running, c)
		s.launchLocked()
		s.clearLocked()
	}()
	c.run(nil)
}
