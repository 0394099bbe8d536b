package backoff

import (
	"context"
	"errors"
	"testing"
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
