package engine_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

type closes func()

func (c closes) Close() { c() }

type closesWithError func() error

func (c closesWithError) Close() error { return c() }

type closesWithContext func(context.Context) error

func (c closesWithContext) Close(ctx context.Context) error { return c(ctx) }

func mustGet[T any](r engine.Resource[T]) T {
	v, err := r.Get(context.Background())
	if err != nil {
		panic(err)
	}
	return v
}

// beginJob returns a job whose resources can be opened, and what ends it.
func beginJob() (*engine.Job, func(time.Duration) error) {
	job := engine.NewJob("resources")
	engine.Range(job, 0, 1)
	return job, job.Program().Begin()
}

func TestResourcesOfARun(t *testing.T) {
	var events []string
	note := func(event string) { events = append(events, event) }
	job := engine.NewJob("resources")
	engine.NewResource(job, func(context.Context) (int, error) { panic("never used") })
	inner := engine.NewResource(job, func(ctx context.Context) (closes, error) {
		note("open inner")
		return func() { note(fmt.Sprint("close inner ", ctx.Err())) }, nil
	})
	outer := engine.NewResource(job, func(context.Context) (closesWithError, error) {
		mustGet(inner)
		note("open outer")
		return func() error { note("close outer"); return errors.New("only logged") }, nil
	})
	fails := false
	out := engine.Map(engine.Repartition(engine.Range(job, 0, 1000), 8), func(n int64) int64 {
		if mustGet(outer); fails {
			panic("bad record")
		}
		return n
	})
	if _, err := outer.Get(t.Context()); err == nil || !strings.Contains(err.Error(), "not running") {
		t.Errorf("Get before the run: %v", err)
	}
	for _, fails = range []bool{false, true, false} {
		events = nil
		if _, err := local.Collect(t.Context(), out); (err != nil) != fails {
			t.Fatal(err)
		}
		if want := []string{"open inner", "open outer", "close outer", "close inner <nil>"}; !slices.Equal(events, want) {
			t.Errorf("events %q, want %q", events, want)
		}
	}
}

func TestResourceOfOverlappingRuns(t *testing.T) {
	job, endFirst := beginJob()
	endSecond := job.Program().Begin()
	closed := 0
	r := engine.NewResource(job, func(context.Context) (closes, error) { return func() { closed++ }, nil })
	mustGet(r)
	endFirst(time.Hour)
	if mustGet(r); closed != 0 {
		t.Error("closed while a run uses it")
	}
	endSecond(time.Hour)
	if _, err := r.Get(t.Context()); closed != 1 || err == nil {
		t.Errorf("closed %d times, then Get returns %v", closed, err)
	}
}

func TestResourceFailsForAllWaitersAndIsOpenedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job, end := beginJob()
		defer end(time.Hour)
		var opens atomic.Int64
		r := engine.NewResource(job, func(context.Context) (int, error) {
			time.Sleep(time.Minute)
			switch opens.Add(1) {
			case 1:
				return 0, errors.New("refused")
			case 2:
				panic("broken")
			case 3:
				runtime.Goexit()
			}
			return 7, nil
		})
		for i, want := range []string{"refused", "panic: broken", "Goexit", ""} {
			began := time.Now()
			var wg sync.WaitGroup
			for range 1000 {
				wg.Go(func() {
					v, err := r.Get(t.Context())
					if text := fmt.Sprint(err); want == "" && v != 7 || want != "" && (!strings.Contains(text, want) || !strings.Contains(text, "resource_test.go:")) {
						t.Errorf("got %d, %v, want %q", v, err, want)
					}
				})
			}
			wg.Wait()
			if opens.Load() != int64(i+1) || i > 0 && time.Since(began) == time.Minute {
				t.Fatalf("%d opens in try %d, which took %v", opens.Load(), i, time.Since(began))
			}
		}
	})
}

func TestResourceOutlastsItsFirstCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job, end := beginJob()
		r := engine.NewResource(job, func(ctx context.Context) (context.Context, error) {
			time.Sleep(2 * time.Hour)
			return ctx, nil
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := r.Get(ctx); !errors.Is(err, context.DeadlineExceeded) || !job.Program().Opening() {
			t.Errorf("error %v, opening %v", err, job.Program().Opening())
		}
		if time.Sleep(time.Hour); job.Program().Opening() {
			t.Error("an open that hangs counts as progress for ever")
		}
		opened := mustGet(r)
		before := opened.Err()
		if err := end(time.Second); err != nil || before != nil || opened.Err() == nil {
			t.Errorf("end: %v; the context before it: %v, after it: %v", err, before, opened.Err())
		}
	})
}

func TestResourcesEndInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job, end := beginJob()
		release, closed := make(chan struct{}), 0
		defer close(release)
		mustGet(engine.NewResource(job, func(context.Context) (closes, error) { return func() { <-release }, nil }))
		go engine.NewResource(job, func(context.Context) (int, error) { <-release; return 0, nil }).Get(t.Context())
		for range 100 {
			go engine.NewResource(job, func(ctx context.Context) (closesWithContext, error) {
				<-ctx.Done()
				return func(context.Context) error { closed++; return nil }, nil
			}).Get(t.Context())
		}
		synctest.Wait()
		began := time.Now()
		text := fmt.Sprint(end(time.Minute))
		if closed != 100 || time.Since(began) != time.Minute || strings.Count(text, "still being opened") != 1 || !strings.Contains(text, "close NewResource") {
			t.Errorf("closed %v after %v: %s", closed, time.Since(began), text)
		}
	})
}

func TestResourceFailureQuarantinesNothing(t *testing.T) {
	job := engine.NewJob("resources")
	r := engine.NewResource(job, func(context.Context) (int64, error) { return 0, errors.New("no database") })
	in := engine.Range(job, 0, 2)
	called, _ := engine.Call(in, func(ctx context.Context, _ int64) (int64, error) { return r.Get(ctx) }, engine.CallOptions[int64]{Attempts: 1})
	for name, out := range map[string]engine.Dataset[int64]{"Map": engine.Map(in, func(int64) int64 { return mustGet(r) }), "Call": called} {
		if _, err := local.CollectWith(t.Context(), out, local.Config{MaxFailedRecords: 10}); err == nil || !strings.Contains(err.Error(), "no database") {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

func TestResourceWithMemory(t *testing.T) {
	for declared, want := range map[int64]int64{400 << 20: 300 << 20, 2000 << 20: 1000 << 20 / 16} {
		job := engine.NewJob("resources")
		model := engine.NewResource(job, func(context.Context) (int, error) { return 0, nil }).WithMemory(declared)
		later := engine.NewResource(job, func(context.Context) (int, error) { return 0, nil }) // it waits for the model's release
		use := func(r engine.Resource[int], want int64) func(*engine.Task, string, func(string)) error {
			return func(task *engine.Task, s string, emit func(string)) error {
				if mustGet(r); task.Share() != want {
					t.Errorf("with %d declared, the task has %d bytes, want %d", declared, task.Share(), want)
				}
				emit(s)
				return nil
			}
		}
		first := engine.Process(engine.FromSlice(job, []string{"a"}), use(model, want))
		textio.Write(engine.Process(engine.Repartition(first, 1), use(later, 500<<20)), t.TempDir()+"/out")
		result, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, MemoryBytes: 1000 << 20})
		if err != nil || strings.Contains(fmt.Sprint(result.Warnings), "raise --memory") != (declared > 1000<<20) {
			t.Errorf("with %d declared: %q, %v", declared, result.Warnings, err)
		}
	}
}
