package engine_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine"
	"fletch/local"
)

var errTooMany = errors.New("too many requests")

// refusing returns a service that always refuses some requests.
func refusing(after time.Duration, bad func(request int64) bool) *service {
	return &service{latency: 500 * time.Millisecond, fail: func(ctx context.Context, request int64, _ int) error {
		if bad(request) {
			pause(ctx, 50*time.Millisecond)
			return engine.RetryAfter(errTooMany, after)
		}
		return nil
	}}
}

func limited(t *testing.T, rate float64) []engine.RateLimit[int64] {
	return []engine.RateLimit[int64]{{Name: t.Name(), Rate: rate}}
}

func TestRefusedRequestsFailAlone(t *testing.T) {
	oneKey := []engine.RateLimit[int64]{{Name: "one key", Rate: 50, Key: func(int64) string { return "" }}}
	for name, c := range map[string]struct {
		requests, bad int64
		after         time.Duration
		opts          options
		answeredIn    time.Duration // for the others
	}{
		"one":              {2000, 1, time.Second, options{Concurrency: 32, Limits: limited(t, 50)}, 45 * time.Second},
		"ten":              {2000, 10, time.Second, options{Concurrency: 32, Limits: limited(t, 50)}, 70 * time.Second},
		"no limit":         {2000, 10, time.Second, options{}, 90 * time.Second},
		"a key":            {2000, 3, time.Second, options{Concurrency: 32, Limits: oneKey}, 55 * time.Second},
		"a long pause":     {2000, 1, time.Minute, options{}, 3 * time.Minute},
		"a third":          {300, 100, time.Second, options{Concurrency: 1}, 20 * time.Minute},
		"a single wave":    {10, 3, time.Second, options{}, 5 * time.Second},
		"the only request": {1, 1, time.Second, options{MaxFailed: 1}, 0},
	} {
		bubble(t, name, func(t *testing.T) {
			s, began := refusing(c.after, func(r int64) bool { return r < c.bad }), time.Now()
			var answered atomic.Int64
			refuse := s.fail
			s.fail = func(ctx context.Context, request int64, nth int) error {
				if request >= c.bad {
					answered.Store(int64(time.Since(began)))
				}
				return refuse(ctx, request, nth)
			}
			results, failures, _, err := callRange(t.Context(), t, c.requests, s, c.opts)
			if err != nil || !slices.Equal(results, texts(int(c.requests))[c.bad:]) || len(failures) != int(c.bad) || !strings.Contains(failures[0], errTooMany.Error()) {
				t.Fatalf("%d results and %d failures: %v", len(results), len(failures), err)
			}
			if last := time.Duration(answered.Load()); last > c.answeredIn {
				t.Errorf("the last answer came after %v", last)
			}
		})
	}
}

// TestRefusedRequestFailsSoon refuses the first request that arrives, so that many others overtake it.
func TestRefusedRequestFailsSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var first atomic.Pointer[int64]
		s, began := refusing(time.Second, func(r int64) bool { first.CompareAndSwap(nil, &r); return r == *first.Load() }), time.Now()
		_, failures, _, err := callRange(t.Context(), t, 320, s, options{})
		if err != nil || len(failures) != 1 || !strings.Contains(failures[0], "keeps refusing this request") || time.Since(began) > 90*time.Second {
			t.Errorf("the failures %q after %v: %v", failures, time.Since(began), err)
		}
	})
}

// TestRefusedRequestsFailSoonInRerun leaves only requests that refusals have failed to call for, also in a run over a longer input.
func TestRefusedRequestsFailSoonInRerun(t *testing.T) {
	for _, bad := range []int64{1, 30} {
		bubble(t, fmt.Sprint(bad), func(t *testing.T) {
			opts := options{Name: "rerun", Saved: t.TempDir()}
			for run, requests := range []int64{400, 400, 401} {
				began := time.Now()
				s := refusing(time.Second, func(r int64) bool { return r < bad })
				_, failures, _, err := callRange(t.Context(), t, requests, s, opts)
				if took := time.Since(began); err != nil || len(failures) != int(bad) || run > 0 && (took < time.Minute || took > 90*time.Second) {
					t.Fatalf("run %d has %d failures after %v: %v", run, len(failures), took, err)
				}
			}
			if _, _, _, err := callRange(t.Context(), t, 401, refusing(2*time.Hour, func(int64) bool { return true }), opts); err == nil {
				t.Error("the job has succeeded although the quota is used up")
			}
		})
	}
}

// TestRerunWaitsForQuota has a few requests left from a run that the service has cut short, and still no quota. Nothing speaks against them.
func TestRerunWaitsForQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := options{Name: "rerun", Saved: t.TempDir(), Tasks: 2}
		var calls atomic.Int64
		callRange(t.Context(), t, 40, refusing(2*time.Hour, func(int64) bool { return calls.Add(1) > 30 }), opts)
		began := time.Now()
		s := refusing(time.Second, func(int64) bool { return time.Since(began) < 10*time.Minute })
		if results, _, _, err := callRange(t.Context(), t, 40, s, opts); err != nil || len(results) != 40 || len(s.calls) != 10 {
			t.Errorf("%d results, %d of them new, after %v: %v", len(results), len(s.calls), time.Since(began), err)
		}
	})
}

// TestLastRefusedRequestStallsNoOtherJob has a job without evidence, as on a worker that has only the bad request left.
func TestLastRefusedRequestStallsNoOtherJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts, began := options{MaxFailed: 1, Concurrency: 100, Limits: limited(t, 100)}, time.Now()
		var other sync.WaitGroup
		other.Go(func() { callRange(t.Context(), t, 1, refusing(time.Second, func(int64) bool { return true }), opts) })
		if _, _, _, err := callRange(t.Context(), t, 1000, new(service), opts); err != nil || time.Since(began) > 15*time.Second {
			t.Errorf("the job took %v: %v", time.Since(began), err)
		}
		other.Wait()
	})
}

// TestThrottlingLosesNothing has services that refuse many requests again and again, but none for good.
func TestThrottlingLosesNothing(t *testing.T) {
	// window admits a weight in each period.
	window := func(quota int64, period time.Duration, weight func(int64) int64) func(time.Duration, int64) bool {
		used := map[time.Duration]int64{}
		return func(now time.Duration, request int64) bool {
			if used[now/period]+weight(request) > quota {
				return false
			}
			used[now/period] += weight(request)
			return true
		}
	}
	one := func(int64) int64 { return 1 }
	for _, concurrency := range []int{1, 40} {
		random := rand.New(rand.NewPCG(1, 2))
		for name, admits := range map[string]func(now time.Duration, request int64) bool{
			"10 a second":        window(10, time.Second, one),
			"100 in ten minutes": window(100, 10*time.Minute, one),
			"large requests":     window(1000, time.Minute, func(r int64) int64 { return map[bool]int64{false: 10, true: 900}[r%100 == 0] }),
			"at random":          func(time.Duration, int64) bool { return random.IntN(10) < 2 },
			"a gap near the end": window(295, 50*time.Minute, one),
		} {
			bubble(t, fmt.Sprint(name, " with ", concurrency), func(t *testing.T) {
				var mu sync.Mutex
				began := time.Now()
				s := refusing(time.Second, func(r int64) bool {
					mu.Lock()
					defer mu.Unlock()
					return !admits(time.Since(began), r)
				})
				if _, failures, _, err := callRange(t.Context(), t, 300, s, options{Concurrency: concurrency, Tasks: 2}); err != nil || len(failures) > 0 {
					t.Errorf("%d failures, %.200q: %v", len(failures), strings.Join(failures, "; "), err)
				}
			})
		}
	}
}

// TestLargeRequestOutlastsQuota has a request that needs more than is left of a minute's quota. All others fit, and end within seconds.
func TestLargeRequestOutlastsQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var large atomic.Pointer[int64]
		began := time.Now()
		s := refusing(time.Second, func(r int64) bool {
			large.CompareAndSwap(nil, &r)
			return r == *large.Load() && time.Since(began) < time.Minute
		})
		if _, failures, _, err := callRange(t.Context(), t, 320, s, options{}); err != nil || len(failures) > 0 {
			t.Errorf("the failures %q after %v: %v", failures, time.Since(began), err)
		}
	})
}

// TestThrottlingPausesAll has a service with a quota for each ten seconds. No call may arrive while it has asked for a pause.
func TestThrottlingPausesAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var resume time.Time
		used, early, began := map[time.Duration]int{}, 0, time.Now()
		s := &service{latency: 100 * time.Millisecond, fail: func(context.Context, int64, int) error {
			mu.Lock()
			defer mu.Unlock()
			if time.Now().Before(resume) {
				early++
			}
			period := time.Since(began) / (10 * time.Second)
			if used[period]++; used[period] <= 50 {
				return nil
			}
			resume = time.Now().Add(time.Second)
			return engine.RetryAfter(errTooMany, time.Second)
		}}
		if _, failures, _, err := callRange(t.Context(), t, 1000, s, options{Limits: limited(t, 100)}); err != nil || len(failures) > 0 || early > 0 {
			t.Errorf("%d calls during pauses, and the failures %q: %v", early, failures, err)
		}
	})
}

func TestLogNamesRefusedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job, s := engine.NewJob("calls"), refusing(time.Second, func(int64) bool { return true })
		got, _ := engine.Call(engine.Range(job, 13, 14), s.call, options{MaxFailed: 1})
		var log strings.Builder
		if _, err := local.CollectWith(t.Context(), got, local.Config{Log: slog.New(slog.NewTextHandler(&log, nil))}); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(log.String(), "request=13 refused_calls=1 fails_in=59m59s") {
			t.Errorf("the log is %.500s", &log)
		}
	})
}
