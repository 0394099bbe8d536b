package engine_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/engine/httpcall"
	"fletch/engine/internal/operator/call"
	"fletch/format/arrowio"
	"fletch/format/textio"
	"fletch/internal/base/plan"
	"fletch/local"
	"fletch/report"
)

// These tests run in bubbles of testing/synctest, where computing takes no time. So the times that they check are exact.

// service answers a number with its text, and records its calls.
type service struct {
	latency time.Duration
	// fail returns the error of a request's nth call, counted from 1. It may be nil.
	fail func(ctx context.Context, request int64, nth int) error

	mu             sync.Mutex
	calls          map[int64]int
	keys           map[int64]string
	began          []time.Time
	inFlight, peak int
}

func (s *service) call(ctx context.Context, request int64) (string, error) {
	s.mu.Lock()
	if s.calls == nil {
		s.calls, s.keys = map[int64]int{}, map[int64]string{}
	}
	s.calls[request]++
	nth, key := s.calls[request], engine.IdempotencyKey(ctx)
	if nth > 1 && s.keys[request] != key {
		panic("the key has changed")
	}
	s.keys[request], s.began = key, append(s.began, time.Now())
	s.inFlight++
	s.peak = max(s.peak, s.inFlight)
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.inFlight--
	}()
	if s.fail != nil {
		if err := s.fail(ctx, request, nth); err != nil {
			return "", err
		}
	}
	return strconv.FormatInt(request, 10), pause(ctx, s.latency)
}

func pause(ctx context.Context, d time.Duration) error {
	if d <= 0 { // in a bubble, the race detector crashes if two cores read timers that are already due
		return ctx.Err()
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// calledOnce checks that each of the requests 0 to n-1 was made once.
func (s *service) calledOnce(t *testing.T, n int) {
	t.Helper()
	if len(s.calls) != n || len(s.began) != n {
		t.Errorf("%d calls for %d different requests, want %d of each", len(s.began), len(s.calls), n)
	}
}

type options = engine.CallOptions[int64]

func texts(n int) (all []string) {
	for i := range n {
		all = append(all, strconv.Itoa(i))
	}
	return all
}

// callRange runs a job that calls for the numbers 0 to n-1, and returns its results and its failures.
func callRange(ctx context.Context, t *testing.T, n int64, s *service, opts options) (results, failures []string, done report.Job, err error) {
	t.Helper()
	job, dir := engine.NewJob("calls"), t.TempDir()
	got, failed := engine.Call(engine.Range(job, 0, n), s.call, opts)
	textio.Write(got, dir+"/results")
	textio.Write(engine.Map(failed, func(f engine.Failure[int64]) string { return fmt.Sprint(f.Request, " ", f.Error) }), dir+"/failures")
	done, err = local.Run(ctx, job, local.Config{})
	return linesOf(t, dir+"/results"), linesOf(t, dir+"/failures"), done, err
}

func linesOf(t *testing.T, dir string) (lines []string) {
	t.Helper()
	parts, _ := filepath.Glob(dir + "/part-*")
	for _, part := range parts {
		text, err := os.ReadFile(part)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			lines = append(lines, strings.TrimSuffix(line, "\n"))
		}
	}
	return lines
}

func countsOf(done report.Job) (counts plan.CallCounts) {
	for _, s := range done.Stages {
		counts.Add(s.Metrics.Calls)
	}
	return counts
}

// bubble runs a subtest with its own clock.
func bubble(t *testing.T, name string, f func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, f) })
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Fatalf("the error is %v, want one with %q", err, part)
		}
	}
}

func TestCallConcurrency(t *testing.T) {
	for _, c := range []struct {
		requests, concurrency int
		config                local.Config
	}{
		{10, 1, local.Config{}},
		{1000, 7, local.Config{Parallelism: 1}},
		{3000, 100, local.Config{Partitions: 3}},
		{40, 40, local.Config{Check: true}},
		{20_000, 10_000, local.Config{MemoryBytes: 64 << 20}},
	} {
		bubble(t, fmt.Sprint(c.concurrency), func(t *testing.T) {
			s, began := &service{latency: time.Second}, time.Now()
			results, _ := engine.Call(engine.Range(engine.NewJob("calls"), 0, int64(c.requests)), s.call, options{Concurrency: c.concurrency})
			got, err := local.CollectWith(t.Context(), results, c.config)
			if err != nil || !slices.Equal(got, texts(c.requests)) {
				t.Fatalf("%d results that are not those of the input in its order, %v", len(got), err)
			}
			s.calledOnce(t, c.requests)
			waves := (c.requests + c.concurrency - 1) / c.concurrency
			if took := time.Since(began); s.peak != c.concurrency || took != time.Duration(waves)*time.Second {
				t.Errorf("%d calls at once, and %v in all; want %d and %d s", s.peak, took, c.concurrency, waves)
			}
		})
	}
}

func TestOneSlowCallStallsNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, began := &service{latency: 100 * time.Millisecond}, time.Now()
		s.fail = func(ctx context.Context, request int64, _ int) error {
			if request%100 == 0 {
				return pause(ctx, 50*time.Second)
			}
			return nil
		}
		results, _, _, err := callRange(t.Context(), t, 2000, s, options{Concurrency: 100})
		if err != nil || !slices.Equal(results, texts(2000)) {
			t.Fatal(len(results), err)
		}
		if last := slices.MaxFunc(s.began, time.Time.Compare).Sub(began); last > 3*time.Second {
			t.Errorf("the last call began after %v", last)
		}
	})
}

// TestCallKeepsOrder has many splits, two sources, equal requests, and more requests than the memory holds.
func TestCallKeepsOrder(t *testing.T) {
	const n = 150_000
	job := engine.NewJob("calls")
	request := func(i int64) string { // every third is the same
		return strconv.FormatInt(i*min(i%3, 1), 10) + strings.Repeat(" ", 100)
	}
	in := engine.Map(engine.Union(engine.Range(job, 0, n-10), engine.Range(job, n-10, n)), request)
	var calls sync.Map
	opts := engine.CallOptions[string]{Name: "trim", Concurrency: 50, Tasks: 2, Saved: t.TempDir()}
	results, _ := engine.Call(in, func(_ context.Context, r string) (string, error) {
		if _, again := calls.LoadOrStore(r, true); again {
			return "", engine.Final(errors.New("called again"))
		}
		return strings.TrimSpace(r), nil
	}, opts)
	for range 2 { // the second run reuses everything
		got, err := local.CollectWith(t.Context(), results, local.Config{MemoryBytes: 64 << 20})
		if err != nil || len(got) != n {
			t.Fatal(len(got), err)
		}
		for i, result := range got {
			if want := strings.TrimSpace(request(int64(i))); result != want {
				t.Fatalf("result %d is %s, want %s", i, result, want)
			}
		}
	}
}

// TestEngineRepeatsNoCall has all that runs ordinary functions again, without saved results.
func TestEngineRepeatsNoCall(t *testing.T) {
	const n = 500
	type dataset = engine.Dataset[string]
	same := func(s string) string { return s }
	for name, c := range map[string]struct {
		config local.Config
		then   func(dataset) dataset
		want   int
	}{
		"SortBy": {local.Config{Partitions: 4}, func(d dataset) dataset { return engine.SortBy(engine.Map(d, same), engine.Asc(same)) }, n},
		"Broadcast to itself": {local.Config{}, func(d dataset) dataset {
			return engine.Broadcast(d, d, func(_ string, all []string) iter.Seq[string] { return slices.Values(all[:1]) })
		}, n},
		"search for failing records": {local.Config{MaxFailedRecords: 1}, func(d dataset) dataset {
			return engine.Map(d, func(s string) string { return s[:map[bool]int{true: 9}[s == "77"]] })
		}, n - 1},
		"check": {local.Config{Check: true}, func(d dataset) dataset { return engine.Map(d, same) }, n},
	} {
		t.Run(name, func(t *testing.T) {
			s := new(service)
			results, _ := engine.Call(engine.Range(engine.NewJob("calls"), 0, n), s.call, options{})
			if got, err := local.CollectWith(t.Context(), c.then(results), c.config); err != nil || len(got) != c.want {
				t.Fatal(len(got), err)
			}
			s.calledOnce(t, n)
		})
	}
}

// TestQuarantineInASecondPass fails on a record while the input of the calls is read a second time.
func TestQuarantineInASecondPass(t *testing.T) {
	const n = 500
	failing := func(i int64, side []string) iter.Seq[int64] {
		if i == 77 {
			panic("a bad record")
		}
		return slices.Values([]int64{int64(len(side))*1000 + i})
	}
	t.Run("after the calls", func(t *testing.T) {
		s, in := new(service), engine.Range(engine.NewJob("calls"), 0, n)
		results, _ := engine.Call(in, s.call, options{})
		got, err := local.CollectWith(t.Context(), engine.Broadcast(in, results, failing), local.Config{MaxFailedRecords: 1})
		if err != nil || len(got) != n-1 || got[0] != n*1000 {
			t.Fatal(len(got), err, got[:min(len(got), 1)])
		}
		s.calledOnce(t, n)
	})
	t.Run("before the calls", func(t *testing.T) { // the first pass runs again, so no result shows the record
		s, in := new(service), engine.Range(engine.NewJob("calls"), 0, n)
		requests := engine.Broadcast(in, engine.Map(in, func(int64) string { return "" }), failing)
		results, _ := engine.Call(requests, s.call, options{})
		got, err := local.CollectWith(t.Context(), results, local.Config{MaxFailedRecords: 1})
		if err != nil || len(got) != n-1 || got[0] != strconv.Itoa((n-1)*1000) {
			t.Fatal(len(got), err, got[:min(len(got), 1)])
		}
		s.calledOnce(t, n-1)
	})
}

// TestFailureAfterCallsShowsTheResult checks the record in an error and in the quarantine.
func TestFailureAfterCallsShowsTheResult(t *testing.T) {
	for most := range 2 {
		job, out := engine.NewJob("calls"), t.TempDir()+"/out"
		results, _ := engine.Call(engine.Range(job, 0, 100), new(service).call, options{})
		textio.Write(engine.Map(results, func(s string) string { return s[:map[bool]int{true: 9}[s == "77"]] }), out)
		_, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: most})
		quarantine, _ := os.ReadFile(out + "/_quarantine.jsonl")
		if shown := fmt.Sprint(err, string(quarantine)); !strings.Contains(shown, []string{` ("77"): panic`, `"record":"77"}`}[most]) {
			t.Errorf("with up to %d failed records: %s", most, shown)
		}
	}
}

func TestCallRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &service{fail: func(ctx context.Context, request int64, nth int) error {
			switch {
			case request == 1 && nth < 3, request == 2:
				return errors.New("busy")
			case request == 3:
				return fmt.Errorf("wrapped: %w", engine.Final(errors.New("no such item \xff")))
			case request == 4:
				return pause(ctx, time.Hour)
			case request == 5:
				panic("odd answer")
			case request == 6:
				runtime.Goexit()
			case request == 7 && nth < 20:
				return engine.RetryAfter(errors.New("slow down"), time.Second)
			}
			return nil
		}}
		results, failures, done, err := callRange(t.Context(), t, 20, s, options{Name: "text", Attempts: 3, Timeout: 5 * time.Second})
		if want := slices.Concat([]string{"0", "1"}, texts(20)[7:]); err != nil || !slices.Equal(results, want) {
			t.Fatalf("results %v, want %v: %v", results, want, err)
		}
		want := []string{
			"2 busy", "3 wrapped: no such item \uFFFD", "4 no answer within the Timeout of 5s: context deadline exceeded", "5 panic: odd answer",
			"6 " + exec.ErrGoexit.Error(),
		}
		if !slices.Equal(failures, want) {
			t.Errorf("failures %q, want %q", failures, want)
		}
		for request, want := range map[int64]int{0: 1, 1: 3, 2: 3, 3: 1, 4: 3, 5: 1, 6: 1, 7: 20, 8: 1} {
			if s.calls[request] != want {
				t.Errorf("request %d was made %d times, want %d", request, s.calls[request], want)
			}
		}
		counts := countsOf(done)
		if counts.Done != 15 || counts.Failed != 5 || counts.Retried != 25 || counts.InFlight != 0 || counts.LimitWaitNanos < int64(19*time.Second) {
			t.Errorf("the counts are %+v", counts)
		}
		warnings := strings.Join(done.Warnings, "\n")
		if len(done.Warnings) != 2 || !strings.Contains(warnings, "5 of 20 different requests have failed, the first one with: busy") ||
			!regexp.MustCompile(`because of a panic in fletch/engine_test.TestCallRetries\S+ at \S+/call_test.go:\d+, called by \S+ at `).MatchString(warnings) {
			t.Errorf("the warnings are %q", done.Warnings)
		}
	})
}

// TestCallLogsWhyItWaits has a service that fails and refuses each request once. Each reason is logged once a minute.
func TestCallLogsWhyItWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		s := &service{fail: func(_ context.Context, _ int64, nth int) error {
			return map[int]error{1: errors.New("busy"), 2: engine.RetryAfter(errors.New("slow down"), time.Second)}[nth]
		}}
		results, _ := engine.Call(engine.Range(engine.NewJob("calls"), 0, 10), s.call, options{Name: "text"})
		_, err := local.CollectWith(t.Context(), results, local.Config{Log: slog.New(slog.NewTextHandler(&log, nil))})
		if text := log.String(); err != nil || strings.Count(text, "calls=text error=busy") != 1 || strings.Count(text, `pause=1s error="slow down"`) != 1 {
			t.Errorf("%v, and the log:\n%s", err, text)
		}
	})
}

func TestCallWaitsForASlowResource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job := engine.NewJob("calls")
		model := engine.NewResource(job, func(ctx context.Context) (string, error) { return "loaded", pause(ctx, time.Minute) })
		ask := func(ctx context.Context, _ int64) (string, error) { return model.Get(ctx) }
		results, _ := engine.Call(engine.Range(job, 0, 2), ask, options{Timeout: time.Second})
		if got, err := local.Collect(t.Context(), results); err != nil || !slices.Equal(got, []string{"loaded", "loaded"}) {
			t.Error(got, err)
		}
	})
}

func TestCallFailsTheJob(t *testing.T) {
	errKey := errors.New("wrong key")
	failing := func(bad func(request int64) bool) *service {
		return &service{latency: time.Second, fail: func(_ context.Context, request int64, _ int) error {
			if bad(request) {
				return engine.Final(errKey)
			}
			return nil
		}}
	}
	bubble(t, "nothing reads the failures", func(t *testing.T) {
		results, _ := engine.Call(engine.Range(engine.NewJob("calls"), 0, 100), failing(func(r int64) bool { return r == 42 }).call, options{})
		_, err := local.Collect(t.Context(), results)
		if wantError(t, err, "call_test.go", "record 42 of its input (42): wrong key", "write the failures"); !errors.Is(err, errKey) {
			t.Errorf("%v does not wrap the function's error", err)
		}
	})
	bubble(t, "the failures reach no output", func(t *testing.T) {
		results, failures := engine.Call(engine.Range(engine.NewJob("calls"), 0, 100), failing(func(r int64) bool { return r == 42 }).call, options{})
		engine.Map(failures, func(f engine.Failure[int64]) string { return f.Error })
		_, err := local.Collect(t.Context(), results)
		wantError(t, err, "write the failures")
	})
	bubble(t, "MaxFailed allows them", func(t *testing.T) {
		results, _ := engine.Call(engine.Range(engine.NewJob("calls"), 0, 100), failing(func(r int64) bool { return r < 10 }).call, options{MaxFailed: 0.1})
		if got, err := local.CollectWith(t.Context(), results, local.Config{Log: slog.New(slog.DiscardHandler)}); err != nil || !slices.Equal(got, texts(100)[10:]) {
			t.Error(got, err)
		}
	})
	bubble(t, "all fail", func(t *testing.T) {
		s := failing(func(int64) bool { return true })
		_, _, _, err := callRange(t.Context(), t, 50_000, s, options{})
		if wantError(t, err, "of a sample of", "more than the 50% that MaxFailed allows", "wrong key"); len(s.began) > 5000 {
			t.Errorf("the job failed only after %d calls", len(s.began))
		}
	})
	bubble(t, "just too many fail", func(t *testing.T) {
		results, _, _, err := callRange(t.Context(), t, 10, failing(func(r int64) bool { return r < 6 }), options{})
		if wantError(t, err, "6 of 10 requests have failed", "wrong key"); len(results) > 0 {
			t.Errorf("%v are published", results)
		}
	})
	bubble(t, "quick failures are no alarm", func(t *testing.T) {
		results, failures, _, err := callRange(t.Context(), t, 5000, failing(func(r int64) bool { return r%5 < 2 }), options{Concurrency: 1000})
		if err != nil || len(results) != 3000 || len(failures) != 2000 {
			t.Error(len(results), len(failures), err)
		}
	})
	for _, most := range []int{2, 3} {
		bubble(t, fmt.Sprint("quarantine of ", most), func(t *testing.T) {
			s, job, out := failing(func(r int64) bool { return r < 3 }), engine.NewJob("calls"), t.TempDir()+"/out"
			results, _ := engine.Call(engine.Range(job, 0, 100), s.call, options{})
			textio.Write(results, out)
			done, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: most})
			if most == 2 {
				wantError(t, err, "too many records fail")
				return
			}
			quarantine, _ := os.ReadFile(done.Quarantine)
			if err != nil || !slices.Equal(linesOf(t, out), texts(100)[3:]) || strings.Count(string(quarantine), `"error":"wrong key"`) != 3 {
				t.Errorf("%v, with the quarantine %s", err, quarantine)
			}
			s.calledOnce(t, 100)
		})
	}
	bubble(t, "the context is ignored", func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		_, _, _, err := callRange(t.Context(), t, 1, &service{fail: func(context.Context, int64, int) error { <-release; return nil }}, options{})
		wantError(t, err, "pass its context")
	})
}

// TestOutageSparesTheInput checks that few requests use up their attempts while a service is down.
func TestOutageSparesTheInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		s := &service{fail: func(context.Context, int64, int) error {
			if time.Since(began) < 10*time.Second {
				return errors.New("down")
			}
			return nil
		}}
		if _, failures, _, err := callRange(t.Context(), t, 5000, s, options{Concurrency: 16, MaxFailed: 1}); err != nil || len(failures) > 300 {
			t.Error(len(failures), err)
		}
	})
}

// mostWithin returns the most calls that began within any period.
func mostWithin(began []time.Time, period time.Duration) (most int) {
	slices.SortFunc(began, time.Time.Compare)
	from := 0
	for to := range began {
		for began[to].Sub(began[from]) >= period {
			from++
		}
		most = max(most, to-from+1)
	}
	return most
}

func TestCallLimits(t *testing.T) {
	type limits = []engine.RateLimit[int64]
	bubble(t, "two jobs share one", func(t *testing.T) {
		s, began := &service{latency: 100 * time.Millisecond}, time.Now()
		var jobs sync.WaitGroup
		for _, concurrency := range []int{64, 500} {
			jobs.Go(func() {
				if _, _, _, err := callRange(t.Context(), t, 5000, s, options{Name: "same", Concurrency: concurrency, Limits: limits{{Name: "api", Rate: 500}}}); err != nil {
					t.Error(err)
				}
			})
		}
		jobs.Wait()
		if most, rate := mostWithin(s.began, time.Second), 10_000/time.Since(began).Seconds(); most > 500 || rate < 0.95*500 {
			t.Errorf("up to %d calls in a second, and %.0f on average", most, rate)
		}
	})
	bubble(t, "weights", func(t *testing.T) {
		began := time.Now()
		tokens := limits{{Name: "requests", Rate: 1000}, {Name: "tokens", Rate: 600, Per: time.Minute, Weight: func(r int64) int { return int(r % 2 * 20) }}}
		if _, _, _, err := callRange(t.Context(), t, 120, new(service), options{Limits: tokens}); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took < 118*time.Second || took > 121*time.Second {
			t.Errorf("1200 tokens took %v", took)
		}
	})
	bubble(t, "keys", func(t *testing.T) {
		var mu sync.Mutex
		byHost, began := map[int64][]time.Time{}, time.Now()
		s := &service{fail: func(_ context.Context, request int64, nth int) error {
			mu.Lock()
			defer mu.Unlock()
			if byHost[request%10] = append(byHost[request%10], time.Now()); len(byHost[0]) == 1 && request%10 == 0 {
				return engine.RetryAfter(errors.New("slow down"), time.Minute)
			}
			return nil
		}}
		hosts := limits{{Name: "all", Rate: 100}, {Name: "host", Rate: 1, Key: func(r int64) string { return fmt.Sprint(r % 10) }}}
		if _, _, _, err := callRange(t.Context(), t, 200, s, options{Concurrency: 200, Limits: hosts}); err != nil {
			t.Fatal(err)
		}
		for host, calls := range byHost {
			if last := calls[len(calls)-1].Sub(began); mostWithin(calls, time.Second) > 1 || (last > time.Minute) != (host == 0) {
				t.Errorf("host %d got up to %d calls in a second, the last after %v", host, mostWithin(calls, time.Second), last)
			}
		}
	})
	for name, l := range map[string]limits{"with a limit": {{Name: "api", Rate: 100}}, "without": nil} {
		bubble(t, "a pause holds for all "+name, func(t *testing.T) {
			var paused time.Time
			s := &service{latency: 100 * time.Millisecond}
			s.fail = func(ctx context.Context, request int64, nth int) error {
				if request != 50 || nth > 1 {
					return nil
				}
				pause(ctx, time.Millisecond)
				paused = time.Now()
				return engine.RetryAfter(errors.New("slow down"), 30*time.Second)
			}
			if _, failures, _, err := callRange(t.Context(), t, 500, s, options{Attempts: 1, Limits: l}); err != nil || len(failures) > 0 {
				t.Fatal(failures, err)
			}
			if slices.ContainsFunc(s.began, func(at time.Time) bool { return at.After(paused) && at.Sub(paused) < 30*time.Second }) {
				t.Error("a call began during the pause")
			}
		})
	}
}

// TestQuotaIsUsedUp has a service that stops answering after 600 calls.
func TestQuotaIsUsedUp(t *testing.T) {
	for _, after := range []time.Duration{20 * time.Minute, 2 * time.Hour} {
		bubble(t, after.String(), func(t *testing.T) {
			var calls atomic.Int64
			s, began := &service{latency: time.Second, fail: func(context.Context, int64, int) error {
				if calls.Add(1) > 600 {
					return engine.RetryAfter(errors.New("quota"), after)
				}
				return nil
			}}, time.Now()
			_, _, _, err := callRange(t.Context(), t, 1000, s, options{Tasks: 2, Limits: []engine.RateLimit[int64]{{Name: t.Name(), Rate: 10}}})
			if wantError(t, err, "refuses all calls", "quota", "again later"); len(s.began) > 620 || time.Since(began) > time.Hour+2*after {
				t.Errorf("the job failed after %d calls and %v", len(s.began), time.Since(began))
			}
		})
	}
}

// TestPausedKeyStallsNoOther has 20 hosts, and few permits. One asks for a long pause once, one refuses all calls, and one asks for a day.
func TestPausedKeyStallsNoOther(t *testing.T) {
	for _, rate := range []float64{1, 500} {
		bubble(t, fmt.Sprint(rate), func(t *testing.T) {
			var paused atomic.Bool
			var unwanted atomic.Int64
			began := time.Now()
			s := &service{latency: 100 * time.Millisecond, fail: func(_ context.Context, request int64, _ int) error {
				switch host := request % 20; {
				case host == 0 && !paused.Swap(true), host == 1:
					return engine.RetryAfter(errors.New("slow down"), 25*time.Minute)
				case host == 2:
					unwanted.Add(1)
					return engine.RetryAfter(errors.New("tomorrow"), 24*time.Hour)
				case host > 2 && time.Since(began) > 20*time.Minute:
					return engine.Final(errors.New("stalled"))
				}
				return nil
			}}
			hosts := []engine.RateLimit[int64]{{Name: t.Name(), Rate: rate, Key: func(r int64) string { return fmt.Sprint(r % 20) }}}
			results, failures, _, err := callRange(t.Context(), t, 2000, s, options{Concurrency: 4, Tasks: 1, Limits: hosts})
			other := func(failure string) bool { return !strings.Contains(failure, "asked to wait for more than an hour") }
			if err != nil || len(results) != 1800 || slices.ContainsFunc(failures, other) || time.Since(began) > time.Hour {
				t.Errorf("%d results after %v, and the failures %.300q: %v", len(results), time.Since(began), strings.Join(failures, "; "), err)
			}
			if unwanted.Load() > 4 {
				t.Errorf("the host that asked for a day got %d calls", unwanted.Load())
			}
		})
	}
}

func TestCallBatch(t *testing.T) {
	var mu sync.Mutex
	var sizes []int
	keys := map[string]bool{}
	embed := func(ctx context.Context, requests []int64) (results []string, err error) {
		mu.Lock()
		defer mu.Unlock()
		sizes = append(sizes, len(requests))
		for i, key := range engine.IdempotencyKeys(ctx) {
			keys[key], results = true, append(results, fmt.Sprint(requests[i]))
		}
		keys[engine.IdempotencyKey(ctx)] = true
		clear(requests)
		return results, nil
	}
	in := engine.Map(engine.Range(engine.NewJob("calls"), 0, 2000), func(i int64) int64 { return i % 1000 })
	results, _ := engine.CallBatch(in, 300, embed, options{Concurrency: 1})
	if got, err := local.Collect(t.Context(), results); err != nil || !slices.Equal(got, slices.Repeat(texts(1000), 2)) {
		t.Fatal(len(got), err)
	}
	if slices.Sort(sizes); !slices.Equal(sizes, []int{100, 300, 300, 300}) || len(keys) != 1004 {
		t.Errorf("batches of %v requests, with %d keys", sizes, len(keys))
	}
	sizes = nil
	tokens := []engine.RateLimit[int64]{{Name: t.Name(), Rate: 1000, Per: time.Millisecond, Weight: func(int64) int { return 4 }}}
	light, _ := engine.CallBatch(in, 300, embed, options{Concurrency: 1, Limits: tokens})
	if got, err := local.Collect(t.Context(), light); err != nil || len(got) != 2000 || !slices.Equal(sizes, []int{250, 250, 250, 250}) {
		t.Errorf("batches of %v requests within a limit: %v", sizes, err)
	}
	short, _ := engine.CallBatch(in, 10, func(context.Context, []int64) ([]string, error) { return []string{"one"}, nil }, options{Concurrency: 1})
	_, err := local.Collect(t.Context(), short)
	wantError(t, err, "returned 1 results for 10 requests")
}

func TestSavedResults(t *testing.T) {
	bubble(t, "only what is missing or has failed", func(t *testing.T) {
		opts := options{Name: "text", Saved: t.TempDir(), Concurrency: 100}
		first := &service{fail: func(_ context.Context, r int64, _ int) error {
			if r%100 == 0 {
				return engine.Final(errors.New("not yet"))
			}
			return nil
		}}
		if _, failures, _, err := callRange(t.Context(), t, 1000, first, opts); err != nil || len(failures) != 10 {
			t.Fatal(failures, err)
		}
		second := new(service)
		opts.Concurrency, opts.Tasks = 7, 3 // other ranges of keys
		results, _, done, err := callRange(t.Context(), t, 1500, second, opts)
		if counts := countsOf(done); err != nil || !slices.Equal(results, texts(1500)) || counts.Done != 510 || counts.Reused != 990 || done.Stages[1].Metrics.RowsIn != 1500 {
			t.Fatalf("%+v, %v", done.Stages[1].Metrics, err)
		}
		if second.calledOnce(t, 510); second.keys[100] != first.keys[100] {
			t.Errorf("the key of a request was %s, and is %s", first.keys[100], second.keys[100])
		}
		third := new(service)
		opts.Version = "2"
		if _, _, _, err := callRange(t.Context(), t, 1000, third, opts); err != nil || third.keys[100] == first.keys[100] {
			t.Errorf("another version has the key %s: %v", third.keys[100], err)
		}
		third.calledOnce(t, 1000)
	})
	bubble(t, "the job fails", func(t *testing.T) {
		var begun atomic.Int64
		s, dir := &service{latency: time.Second}, t.TempDir()
		s.fail = func(ctx context.Context, request int64, _ int) error {
			if begun.Add(1) == 1000 { // the order of the calls is not fixed
				return engine.Final(errors.New("broken"))
			}
			return pause(ctx, time.Duration(request%7)*time.Second) // longer than a cancelled task waits
		}
		results, _ := engine.Call(engine.Range(engine.NewJob("calls"), 0, 2000), s.call, options{Name: "text", Saved: dir, Concurrency: 50})
		_, err := local.Collect(t.Context(), results)
		if wantError(t, err, "broken"); len(s.calls) == 2000 {
			t.Error("the failure did not stop the calls")
		}
		if got, err := local.Collect(t.Context(), results); err != nil || !slices.Equal(got, texts(2000)) || len(s.began) != 2001 {
			t.Errorf("%d results after %d calls: %v", len(got), len(s.began), err)
		}
	})
	bubble(t, "the process is killed", func(t *testing.T) {
		s, dir, copied := &service{latency: 100 * time.Millisecond}, t.TempDir(), t.TempDir()
		opts := options{Name: "text", Saved: dir, Concurrency: 100}
		var job sync.WaitGroup
		job.Go(func() { callRange(t.Context(), t, 5000, s, opts) })
		time.Sleep(2950 * time.Millisecond) // the bubble's clock: 2900 calls have ended
		if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
			t.Error(err)
		}
		job.Wait()
		later := new(service)
		opts.Saved = copied
		if results, _, _, err := callRange(t.Context(), t, 5000, later, opts); err != nil || !slices.Equal(results, texts(5000)) {
			t.Fatal(len(results), err)
		}
		if lost := len(later.began) - (5000 - 2900); lost < 0 || lost > 1000 {
			t.Errorf("%d results are lost, and 1000 come in a second", lost)
		}
	})
	bubble(t, "a segment is damaged", func(t *testing.T) {
		opts := options{Name: "text", Saved: t.TempDir()}
		callRange(t.Context(), t, 1000, new(service), opts)
		segments, _ := filepath.Glob(opts.Saved + "/text/1/*.arrow")
		if err := os.Truncate(segments[0], 100); err != nil {
			t.Fatal(err)
		}
		s := new(service)
		results, _, done, err := callRange(t.Context(), t, 1000, s, opts)
		if err != nil || !slices.Equal(results, texts(1000)) || len(s.began) == 0 || len(s.began) > 100 || len(done.Warnings) != 1 {
			t.Errorf("%d calls, the warnings %q: %v", len(s.began), done.Warnings, err)
		}
	})
	bubble(t, "a job reads them", func(t *testing.T) {
		opts := options{Name: "text", Saved: t.TempDir()}
		s := new(service)
		callRange(t.Context(), t, 100, s, opts)
		os.WriteFile(opts.Saved+"/text/1/.damaged-segment.arrow", []byte("text"), 0o600)
		type row struct {
			Key, Result string
			Time        time.Time
			Request     int64
		}
		rows, err := local.Collect(t.Context(), arrowio.Read[row](engine.NewJob("read"), opts.Saved+"/text/1"))
		wrong := func(r row) bool {
			return r.Key != s.keys[r.Request] || r.Result != fmt.Sprint(r.Request) || !r.Time.Equal(s.began[0])
		}
		if err != nil || len(rows) != 100 || slices.ContainsFunc(rows, wrong) {
			t.Error(rows, err)
		}
	})
	bubble(t, "nothing can be saved", func(t *testing.T) {
		s, file := new(service), t.TempDir()+"/file"
		os.WriteFile(file, nil, 0o600)
		_, _, _, err := callRange(t.Context(), t, 10, s, options{Name: "text", Saved: file})
		wantError(t, err, file)
		s.calledOnce(t, 0)
	})
}

// TestReusedResultsHideNoOutage runs jobs one after another with the same saved results.
func TestReusedResultsHideNoOutage(t *testing.T) {
	opts := options{Name: "text", Saved: t.TempDir(), Tasks: 2}
	missing, expired := engine.Final(errors.New("no such item")), engine.Final(errors.New("the key has expired"))
	unauthorized := &call.Error{Err: expired, Final: true, Unauthorized: true}
	for _, c := range []struct {
		name      string
		requests  int64
		maxFailed float64
		all       error // of every call; otherwise every tenth item is missing
		fails     bool
	}{
		{"the first run", 100, 0, nil, false},
		{"the same input", 100, 0, nil, false},
		{"the same input without credentials", 100, 0, unauthorized, true},
		{"new requests fail", 105, 0, expired, true},
		{"they fail again", 105, 0, expired, true},
		{"that is expected", 105, 1, expired, false},
		{"new requests succeed", 105, 0, nil, false},
		{"that input again", 105, 0, nil, false},
	} {
		s := &service{fail: func(_ context.Context, r int64, _ int) error {
			return cmp.Or(c.all, map[bool]error{true: missing}[r%10 == 0])
		}}
		opts.MaxFailed = c.maxFailed
		_, _, _, err := callRange(t.Context(), t, c.requests, s, opts)
		if (err != nil) != c.fails || c.fails && !strings.Contains(err.Error(), "requests without a saved result have failed") {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// TestBadRequestsAreNoOutage has jobs whose input has grown by requests that all fail.
func TestBadRequestsAreNoOutage(t *testing.T) {
	for _, c := range []struct {
		added  int64
		status int
		fails  bool
	}{{1, 400, false}, {4, 403, false}, {5, 403, true}, {1, 401, true}, {20, 404, false}} {
		opts := options{Name: "text", Saved: t.TempDir(), Tasks: 2}
		if _, _, _, err := callRange(t.Context(), t, 30, new(service), opts); err != nil {
			t.Fatal(err)
		}
		s := &service{fail: func(context.Context, int64, int) error {
			return httpcall.Check(&http.Response{StatusCode: c.status, Body: http.NoBody})
		}}
		if _, _, _, err := callRange(t.Context(), t, 30+c.added, s, opts); (err != nil) != c.fails {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestCallWaitsForAnEarlierAttempt has a service that reports work in progress for longer than the attempts would last, and for ever.
func TestCallWaitsForAnEarlierAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		s := &service{fail: func(_ context.Context, r int64, _ int) error {
			if r == 1 || time.Since(began) < 50*time.Second {
				return &call.InProgressError{Err: errors.New("in use")}
			}
			return nil
		}}
		if _, failures, _, err := callRange(t.Context(), t, 2, s, options{}); err != nil || !slices.Equal(failures, []string{"1 in use"}) {
			t.Error(failures, err)
		}
	})
}

func TestKeysWithoutANameWarn(t *testing.T) {
	ignoresKey := func(context.Context, int64) (string, error) { return "", nil }
	for _, c := range []struct {
		name  string
		f     func(context.Context, int64) (string, error)
		warns int
	}{{"", new(service).call, 1}, {"text", new(service).call, 0}, {"", ignoresKey, 0}} {
		job := engine.NewJob("calls")
		results, _ := engine.Call(engine.Range(job, 0, 100), c.f, options{Name: c.name})
		textio.Write(results, t.TempDir()+"/out")
		done, err := local.Run(t.Context(), job, local.Config{})
		if err != nil || strings.Count(fmt.Sprint(done.Warnings), "without a Name") != c.warns {
			t.Errorf("with the name %q the warnings are %q: %v", c.name, done.Warnings, err)
		}
	}
}

type richRequest struct {
	Text   string
	Number int32
	Float  float64
	Tags   []string
	Labels map[string]any
	When   time.Time
	Day    engine.Date
	Money  engine.Decimal[engine.Places2]
	Big    *big.Int
	Maybe  engine.Optional[bool]
	Bytes  []byte
}

// TestCallKeysAreStable guards stored data: with other keys, users would pay for all their saved results again.
func TestCallKeysAreStable(t *testing.T) {
	requests := []richRequest{{Tags: []string{}, Labels: map[string]any{}, When: time.Unix(0, 0).UTC(), Bytes: []byte{}}, {
		"a\x00\xff", -7, 0.5, []string{"x", ""}, map[string]any{"b": 1.5, "a": []any{"c", nil, true}}, time.Unix(1e9, 5).UTC(), engine.NewDate(2026, 5, 1),
		engine.MustDecimal[engine.Decimal[engine.Places2]]("-12.50"), big.NewInt(1 << 40), engine.Some(true), []byte{0, 1},
	}}
	type answer = engine.KV[string, richRequest]
	calls := 0
	results, _ := engine.Call(engine.FromSlice(engine.NewJob("calls"), requests), func(ctx context.Context, r richRequest) (answer, error) {
		calls++
		return answer{Key: engine.IdempotencyKey(ctx), Value: r}, nil
	}, engine.CallOptions[richRequest]{Name: "rich", Concurrency: 1, Saved: t.TempDir()})
	fresh, err := local.Collect(t.Context(), results)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := []string{fresh[0].Key, fresh[1].Key}, []string{"d4b62b009a59e50a6dee1555e57abd29", "8705ac0fe5205821cda1b13ded6a9d9b"}; !slices.Equal(got, want) {
		t.Errorf("the keys are %q, want %q", got, want)
	}
	if reused, err := local.Collect(t.Context(), results); err != nil || calls != 2 || !reflect.DeepEqual(reused, fresh) || !reflect.DeepEqual(reused[1].Value, requests[1]) {
		t.Errorf("after %d calls the results are %v, and were %v: %v", calls, reused, fresh, err)
	}
}

func TestCallMistakes(t *testing.T) {
	type limits = []engine.RateLimit[int64]
	all := map[string]options{
		"Concurrency is -1":        {Concurrency: -1},
		"Tasks is 2000":            {Concurrency: 5000, Tasks: 2000},
		"Timeout is 30ns":          {Timeout: 30},
		"MaxFailed is 50":          {MaxFailed: 50},
		"need a Name":              {Saved: "dir"},
		`"../up" can't be a Name`:  {Name: "../up"},
		"inside the output":        {Name: "a", Saved: "out/saved"},
		"rate limit needs a Name":  {Limits: limits{{Rate: 1}}},
		"two rate limits":          {Limits: limits{{Name: "a"}, {Name: "a"}}},
		"has the Rate -1":          {Limits: limits{{Name: "a", Rate: -1}}},
		"has the period 60ns":      {Limits: limits{{Name: "a", Per: 60}}},
		"each other's results":     {Name: "taken"},
		"Attempts is -1":           {Attempts: -1},
		"saved to standard output": {Name: "a", Saved: "-"},
	}
	for _, want := range slices.Sorted(maps.Keys(all)) {
		job := engine.NewJob("calls")
		engine.Call(engine.Range(job, 0, 1), new(service).call, options{Name: "taken"})
		results, _ := engine.Call(engine.Range(job, 0, 1), new(service).call, all[want])
		textio.Write(results, "out")
		wantError(t, job.Err(), want, "Call (engine/call_test.go:")
	}
	job := engine.NewJob("calls")
	engine.Call(engine.Range(job, 0, 1), func(context.Context, int64) (chan int, error) { return nil, nil }, options{})
	if wantError(t, job.Err(), "type chan int"); strings.Contains(job.Err().Error(), "\n") {
		t.Errorf("one mistake is reported as %v", job.Err())
	}
}
