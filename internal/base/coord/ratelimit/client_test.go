package ratelimit

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const ms = time.Millisecond

// TestBucketOf pins the hash, because programs of different versions share limits.
func TestBucketOf(t *testing.T) {
	if got := BucketOf("api", "example.com"); got != 0xe4d79e7ed27a1d7b {
		t.Errorf("the bucket is %#x", got)
	}
	if BucketOf("ab", "c") == BucketOf("a", "bc") {
		t.Error("the end of the name does not count")
	}
}

// startTimes returns when each of n simultaneous calls starts.
func startTimes(t *testing.T, c *Client, n int, charges ...Charge) []time.Duration {
	began, starts := time.Now(), make([]time.Duration, n)
	var all sync.WaitGroup
	for i := range starts {
		all.Go(func() {
			if err := c.Wait(t.Context(), charges); err != nil {
				t.Error(err)
			}
			starts[i] = time.Since(began)
		})
	}
	all.Wait()
	slices.Sort(starts)
	return starts
}

// TestLocal uses the process's Client in one bubble after another.
func TestLocal(t *testing.T) {
	for _, cost := range []time.Duration{time.Hour, 2 * ms, 50 * time.Microsecond} {
		synctest.Test(t, func(t *testing.T) {
			for i, at := range startTimes(t, Local(), 2000, Charge{1, cost}, Charge{2, cost / 2}) {
				if want := time.Duration(i) * cost; at != want {
					t.Fatalf("call %d starts at %v, want %v", i, at, want)
				}
			}
		})
	}
}

func TestCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, charge, cause := NewLocal(), Charge{1, time.Minute}, errors.New("enough")
		startTimes(t, c, 1, charge)
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, cause)
		defer cancel()
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() {
				if err := c.Wait(ctx, []Charge{charge}); err != cause {
					t.Errorf("Wait returns %v", err)
				}
			})
		}
		all.Wait()
		if c.mu.timer != nil || len(c.mu.gate.lines) > 0 || len(c.mu.arbiter.requests) > 0 {
			t.Error("something is left of the calls")
		}
		if at := startTimes(t, c, 1, charge)[0]; at != 59*time.Second {
			t.Errorf("the next call waits for %v", at)
		}
	})
}

func TestPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewLocal()
		time.AfterFunc(15*ms, func() { c.Pause(2, time.Second) }) // all four are granted by then
		want := []time.Duration{0, 10 * ms, 1015 * ms, 1025 * ms}
		if got := startTimes(t, c, 4, Charge{1, 10 * ms}, Charge{2, 0}); !slices.Equal(got, want) {
			t.Errorf("calls start at %v, want %v", got, want)
		}
		c.Pause(2, 2*MaxPause)
		c.Pause(2, time.Second)
		if other, same := startTimes(t, c, 1, Charge{3, 0})[0], startTimes(t, c, 1, Charge{2, 0})[0]; other != 0 || same != MaxPause {
			t.Errorf("without a cost, a call of another bucket waits for %v, and one of the paused bucket for %v", other, same)
		}
		if allocs := testing.AllocsPerRun(10, func() { _ = c.Wait(t.Context(), []Charge{{2, 0}}) }); allocs > 1 {
			t.Errorf("after the pause, a call without a cost allocates %v times", allocs)
		}
	})
}

// TestWaitUnlessPaused pauses a bucket while a call waits for its cost. The call sits out a short pause, and gives up at a long one.
func TestWaitUnlessPaused(t *testing.T) {
	for _, test := range []struct {
		pause, returns time.Duration
		err            error
	}{{900 * ms, time.Minute, nil}, {time.Hour, 3 * time.Second, ErrPaused}} {
		synctest.Test(t, func(t *testing.T) {
			c, charge, began := NewLocal(), Charge{1, time.Minute}, time.Now()
			startTimes(t, c, 1, charge)
			time.AfterFunc(2500*ms, func() { c.Pause(1, test.pause) })
			if err := c.WaitUnlessPaused(t.Context(), []Charge{charge}); err != test.err || time.Since(began) != test.returns {
				t.Errorf("with a pause of %v, it returns %v after %v", test.pause, err, time.Since(began))
			}
			if len(c.mu.gate.lines) > 0 || len(c.mu.arbiter.requests) > 0 {
				t.Error("something is left of the call")
			}
		})
	}
}

// TestRemote has a Client ask an Arbiter that is replaced before it has answered.
func TestRemote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, sent := New(), make(chan Requests, 10)
		go c.Run(t.Context(), func(m Requests) { sent <- m })
		c.Pause(7, time.Minute)
		<-sent
		go func() {
			lost := <-sent
			time.Sleep(time.Second)
			c.Receive(Grants{Resend: true})
			again := <-sent
			if len(lost.Calls) != 3 || len(again.Calls) != 3 || len(again.Pauses) != 1 {
				t.Errorf("it sends %v, and then %v", lost, again)
			}
			a := NewArbiter(time.Now(), false)
			a.Receive(time.Now(), Source{}, again)
			a.Advance(time.Now(), func(_ Source, m Grants) { c.Receive(m) })
		}()
		first := sendInterval + time.Second
		if got := startTimes(t, c, 3, Charge{1, ms}); !slices.Equal(got, []time.Duration{first, first + ms, first + 2*ms}) {
			t.Errorf("calls start at %v", got)
		}
		time.Sleep(sendInterval) // for Run to notice the end of the test
	})
}

func BenchmarkWait(b *testing.B) {
	for name, cost := range map[string]time.Duration{"free": 0, "charged": 1} {
		b.Run(name, func(b *testing.B) {
			c, charges := NewLocal(), []Charge{{1, cost}}
			for b.Loop() {
				_ = c.Wait(b.Context(), charges)
			}
		})
	}
}
