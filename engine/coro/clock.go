package coro

import (
	"sync/atomic"
	"time"
)

// clock divides the time of a coroutine into its own and its pauses. Its own time is that in which it runs, or waits for
// its own I/O. In a pause it waits for what others have: a runner, a core for its call, or a future of AwaitOthers.
type clock struct {
	paused  atomic.Int64 // nanoseconds
	sampled atomic.Int64 // own nanoseconds since the last call of TakeSamples
	readyAt int64        // when the coroutine last became ready; guarded by the scheduler's lock
}

// Clock returns a time that stands still while the coroutine is paused. The difference between two readings is what the
// code between them has taken, whatever other coroutines have run meanwhile.
func (c *Coroutine) Clock() time.Duration { return time.Duration(c.scheduler.now()) - c.Paused() }

// Paused returns how long the coroutine has waited for runners and for other coroutines.
func (c *Coroutine) Paused() time.Duration { return time.Duration(c.clock.paused.Load()) }

// HasSamples reports whether TakeSamples would return any time. It costs a load.
func (c *Coroutine) HasSamples() bool { return c.clock.sampled.Load() != 0 }

// TakeSamples returns an estimate of the coroutine's own time since the last call, without reading a clock. A wait
// counts in full. While the coroutine runs, the monitor adds to that about once a quantum, as a profiler does. So the
// caller can attribute its time to parts of its code that take only nanoseconds each.
func (c *Coroutine) TakeSamples() time.Duration { return time.Duration(c.clock.sampled.Swap(0)) }

// AwaitOthers is Await for what other coroutines hold or make. The wait is a pause.
func AwaitOthers[T any](c *Coroutine, f *Future[T]) (T, error) {
	defer c.beginPause()()
	return Await(c, f)
}

// JoinOthers is the same for Join.
func JoinOthers[T any](c *Coroutine, f *Future[T]) (T, error) {
	defer c.beginPause()()
	return Join(c, f)
}

func (c *Coroutine) beginPause() (end func()) {
	c.awaitsOthers = true
	return func() { c.awaitsOthers = false }
}

// park suspends the coroutine until a gate or Cancel wakes it, and counts the time.
func (c *Coroutine) park(want state, g *gate) {
	began, paused := c.scheduler.now(), c.clock.paused.Load()
	c.suspend(want)
	own := c.scheduler.now() - began - (c.clock.paused.Load() - paused)
	pause := int64(0)
	if c.awaitsOthers {
		pause = own
	} else if g.open.Load() && g.call != nil {
		// While all runners compute, Go takes ten milliseconds or more to start another goroutine.
		pause = min(max(g.call.started-max(g.call.launched, began), 0), own)
	}
	c.clock.paused.Add(pause)
	c.clock.sampled.Add(own - pause)
}

// sampleLocked gives each running coroutine the time since the monitor's last check.
func (s *Scheduler) sampleLocked(now int64) {
	for _, r := range s.mu.runners {
		if r.current != nil {
			r.current.clock.sampled.Add(now - s.mu.sampledAt)
		}
	}
	for _, r := range s.mu.replaced {
		r.current.clock.sampled.Add(now - s.mu.sampledAt)
	}
	s.mu.sampledAt = now
}
