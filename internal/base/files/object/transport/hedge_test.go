package transport

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/diag/traffic"
	"fletch/internal/base/files/object/retry"
)

// reply waits, and then sends a response.
func reply(ctx context.Context, w io.Writer, after time.Duration, status int, text string) {
	if backoff.Sleep(ctx, after) == nil {
		fmt.Fprintf(w, "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s", status, len(text), text)
	}
}

func TestHedge(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		method        string
		first, second time.Duration
		secondStatus  int
		want          string
		took          time.Duration
		requests      int64
	}{
		"in time":        {http.MethodGet, 900 * ms, 0, 200, "1", 900 * ms, 1},
		"never answered": {http.MethodGet, time.Hour, 30 * ms, 200, "2", 1030 * ms, 2},
		"first wins":     {http.MethodGet, 1500 * ms, time.Hour, 200, "1", 1500 * ms, 2},
		"second fails":   {http.MethodGet, 1500 * ms, 0, 500, "1", 1500 * ms, 2},
		"second denied":  {http.MethodGet, 1500 * ms, 0, 403, "1", 1500 * ms, 2},
		"write":          {http.MethodPut, 30 * time.Second, 0, 200, "1", 30 * time.Second, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t, func(ctx context.Context, number int64, w io.Writer) {
				if number == 1 {
					reply(ctx, w, test.first, 200, "1")
				} else {
					reply(ctx, w, test.second, test.secondStatus, "2")
				}
			})
			began := time.Now()
			_, text, err := s.fetch(t.Context(), test.method)
			if n := traffic.Totals()[t.Name()]; err != nil || text != test.want || time.Since(began) != test.took || n.Requests != test.requests || n.Failures > 0 {
				t.Errorf("%s: %q after %v, with %+v: %v", name, text, time.Since(began), n, err)
			}
		})
	}
}

// TestHedgesAreBounded has a store that is always slow. A burst gets only the spare hedges, and later reads are no slower than their peers.
func TestHedgesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(ctx context.Context, _ int64, w io.Writer) { reply(ctx, w, 3*time.Second, 200, "") })
		for _, want := range []int64{200 + spareHedges, 400 + spareHedges} {
			var all sync.WaitGroup
			for range 200 {
				all.Go(func() {
					if _, _, err := s.fetch(t.Context(), http.MethodGet); err != nil {
						t.Error(err)
					}
				})
			}
			if all.Wait(); s.requests.Load() != want {
				t.Errorf("%d requests, want %d", s.requests.Load(), want)
			}
		}
	})
}

// TestSlowBody ends a body that stalls or trickles, but only if its reader can ask for the rest.
func TestSlowBody(t *testing.T) {
	const pieces = 20
	for name, test := range map[string]struct {
		resumable bool
		status    int
		bytes     int
		pause     time.Duration
		cut       bool
	}{
		"stalls":        {true, 206, 10, 30 * time.Second, true},
		"trickles":      {true, 206, 10, 300 * time.Millisecond, true},
		"flows":         {true, 206, strideBytes / 2, 300 * time.Millisecond, false},
		"not resumable": {false, 206, 10, 30 * time.Second, false},
		"not a range":   {true, 200, 10, 30 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t, func(ctx context.Context, _ int64, w io.Writer) {
				fmt.Fprintf(w, "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n", test.status, pieces*test.bytes)
				for i := 0; i < pieces && backoff.Sleep(ctx, test.pause) == nil; i++ {
					io.WriteString(w, strings.Repeat("x", test.bytes))
				}
			})
			ctx, began := t.Context(), time.Now()
			if test.resumable {
				ctx = retry.Resumable(ctx)
			}
			if _, _, err := s.fetch(ctx, http.MethodGet); (err != nil) != test.cut || test.cut && time.Since(began) != minPatience {
				t.Errorf("%s: %v after %v", name, err, time.Since(began))
			}
		})
	}
}
