package coro_test

import (
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine/coro"
)

// TestClock has a coroutine that shares its runner with another, which computes for 500 ms at a time.
func TestClock(t *testing.T) {
	const (
		hogs  = 500 * time.Millisecond
		reads = 30 * time.Millisecond
	)
	read := func() error { time.Sleep(reads); return nil }
	for name, test := range map[string]struct {
		wait        func(c *coro.Coroutine, ofOther *coro.Future[int])
		own, paused time.Duration
	}{
		"it yields":          {func(c *coro.Coroutine, _ *coro.Future[int]) { c.Yield() }, 0, hogs},
		"it waits for I/O":   {func(c *coro.Coroutine, _ *coro.Future[int]) { coro.Do(c, read) }, reads, hogs - reads},
		"it waits for other": {func(c *coro.Coroutine, f *coro.Future[int]) { coro.AwaitOthers(c, f) }, 0, hogs},
		"it joins the other": {func(c *coro.Coroutine, f *coro.Future[int]) { coro.JoinOthers(c, f) }, 0, hogs},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := serve(t, coro.Config{Runners: 1})
				result(spawn(s, "measured", func(c *coro.Coroutine) error {
					var ofOther coro.Future[int]
					spawn(s, "other", func(*coro.Coroutine) error {
						time.Sleep(hogs)
						ofOther.Complete(0, nil)
						return nil
					})
					began := c.Clock()
					test.wait(c, &ofOther)
					if own := c.Clock() - began; own != test.own || c.Paused() != test.paused {
						t.Errorf("its own time is %v, and its pause %v", own, c.Paused())
					}
					if sampled := c.TakeSamples(); (sampled - test.own).Abs() > 10*time.Millisecond {
						t.Errorf("its samples have %v", sampled)
					}
					return nil
				}))
			})
		})
	}
}

// TestSamplesOfBlockedCoroutine computes until long after its runner was replaced.
func TestSamplesOfBlockedCoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		result(spawn(serve(t, coro.Config{Runners: 1}), "blocked", func(c *coro.Coroutine) error {
			time.Sleep(3*time.Second + time.Millisecond)
			if sampled := c.TakeSamples(); sampled != 3*time.Second || c.HasSamples() {
				t.Errorf("its samples have %v", sampled)
			}
			return nil
		}))
	})
}
