package backoff

import (
	"context"
	"errors"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"
)

func TestNext(t *testing.T) {
	b := Backoff{First: time.Second, Max: 5 * time.Second}
	seen := map[time.Duration]bool{}
	for range 100 {
		for i, seconds := range []int{1, 2, 4, 5, 5} {
			limit, pause := time.Duration(seconds)*time.Second, b.Next()
			if pause < limit/2 || pause > limit {
				t.Fatalf("pause %d is %v, want %v to %v", i, pause, limit/2, limit)
			}
			seen[pause] = true
		}
		b.Reset()
	}
	if len(seen) < 100 {
		t.Errorf("500 pauses have only %d lengths", len(seen))
	}
}

func TestJitter(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	for _, quarter := range []time.Duration{1, time.Hour} {
		seen := map[time.Duration]int{}
		for range 1000 {
			seen[Jitter(4*quarter)/quarter]++
		}
		if len(seen) != 4 || min(seen[0], seen[1], seen[2], seen[3]) < 150 {
			t.Errorf("the quarters of %v are drawn %v times", 4*quarter, seen)
		}
	}
}

func TestJitterFollowsTheSeed(t *testing.T) {
	draw := func(seed uint64) time.Duration {
		cryptotest.SetGlobalRandom(t, seed)
		return Jitter(time.Hour)
	}
	if first, again, other := draw(1), draw(1), draw(2); first != again || first == other {
		t.Errorf("one seed gives %v and %v, and another one %v", first, again, other)
	}
}

func TestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := Backoff{First: time.Hour, Max: time.Hour}
		start := time.Now()
		if err := b.Wait(t.Context()); err != nil || time.Since(start) < 30*time.Minute {
			t.Errorf("Wait = %v after %v", err, time.Since(start))
		}
		cause := errors.New("stopped")
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, cause)
		defer cancel()
		start = time.Now()
		if err := b.Wait(ctx); err != cause || time.Since(start) != time.Second {
			t.Errorf("Wait = %v after %v, want the context's cause after 1s", err, time.Since(start))
		}
	})
}

func TestEveryPausesBeforeEachCallAndStopWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, calls, returned := time.Now(), make(chan time.Duration), false
		stop := Every(t.Context(), time.Second, func(ctx context.Context) {
			calls <- time.Since(began)
			if time.Since(began) == 2*time.Second {
				<-ctx.Done()
				returned = Sleep(t.Context(), time.Minute) == nil
			}
		})
		if first, second := <-calls, <-calls; first != time.Second || second != 2*time.Second {
			t.Errorf("called after %v and %v, want 1s and 2s", first, second)
		}
		if stop(); !returned {
			t.Error("stop did not wait for the running call")
		}
	})
}
