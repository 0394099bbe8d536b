package attempt_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/coro"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/shuffle"
	"fletch/worker/attempt"
)

// slowOutput is an output whose files take long to sync.
type slowOutput struct {
	publish.Output
	sync func(ctx context.Context, partition int) error
	open atomic.Int32
}

var errSync = errors.New("the sync fails")

func (o *slowOutput) Create(attempt string, partition int) (*partfile.Writer, error) {
	o.open.Add(1)
	return partfile.NewWriter(&slowFile{Writer: io.Discard, ctx: context.Background(), output: o, partition: partition}, attempt, partition), nil
}

type slowFile struct {
	io.Writer
	ctx       context.Context //nolint:containedctx // Sync takes none
	output    *slowOutput
	partition int
	removed   bool
}

func (*slowFile) Name() string { return "slow" }
func (*slowFile) Close() error { return nil }

func (f *slowFile) SetContext(ctx context.Context) { f.ctx = ctx }
func (f *slowFile) Sync() error                    { return f.output.sync(f.ctx, f.partition) }

func (f *slowFile) Remove() error {
	if !f.removed {
		f.output.open.Add(-1)
	}
	f.removed = true
	return nil
}

// slowWriter is a format that takes a tenth of a second for each file.
type slowWriter struct{}

func (slowWriter) Write(arrow.Record) error { return nil }
func (slowWriter) Close() error             { time.Sleep(time.Second / 10); return nil }

// slowBench returns a job that writes to a slowOutput in stage 1. The attempt "map" has run stage 0.
func slowBench(t *testing.T, parts int, sync func(ctx context.Context, partition int) error) (*bench, *slowOutput) {
	t.Helper()
	job := engine.NewJob("parts")
	engine.To(engine.Distinct(engine.Range(job, 0, 1000)), engine.Sink[int64]{
		Op: "slow", Location: plan.Location{Path: filepath.Join(t.TempDir(), "out"), Suffix: ".txt"},
		Open: func(*engine.Task, io.Writer) (engine.Writer, error) { return slowWriter{}, nil },
	})
	b, out := newBench(t, job, parts), &slowOutput{sync: sync}
	for id := range b.job.Outputs {
		b.job.Outputs[id] = out
	}
	if _, err := b.run("map", plan.Task{Split: &plan.Split{Count: 1000}}); err != nil {
		t.Fatal(err)
	}
	return b, out
}

// TestPartsAreStoredMeanwhile lets one task write many parts. Only the last one's sync adds to its time. If a sync fails, nothing is left.
func TestPartsAreStoredMeanwhile(t *testing.T) {
	const parts = 50
	for _, fails := range []int{-1, 3, parts - 1} {
		synctest.Test(t, func(t *testing.T) {
			b, out := slowBench(t, parts, func(_ context.Context, partition int) error {
				if time.Sleep(time.Second); partition == fails {
					return errSync
				}
				return nil
			})
			began := time.Now()
			result, err := b.run("all", plan.Task{Stage: 1, Hi: parts}, "map")
			if fails >= 0 && (!errors.Is(err, errSync) || out.open.Load() != 0) {
				t.Errorf("%d files are left after %v", out.open.Load(), err)
			}
			if took := time.Since(began); fails < 0 && (err != nil || len(result.Parts) != parts || took != parts*time.Second/10+time.Second) {
				t.Errorf("%d parts in %v: %v", len(result.Parts), took, err)
			}
		})
	}
}

// TestCancelStopsCommits cancels an attempt that waits for a silent store.
func TestCancelStopsCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, out := slowBench(t, 50, func(ctx context.Context, _ int) error { return backoff.Sleep(ctx, time.Hour) })
		s, stop := b.scheduler()
		defer stop()
		task, ended := plan.Task{Stage: 1, Hi: 50}, make(chan error)
		from := map[int][]shuffle.Producer{b.job.Stages[1].Root: {{Attempt: "map"}}}
		r := b.job.Start(t.Context(), s, "job", attempt.Spec{Name: "all", Task: task, Producers: from, Log: slog.New(slog.DiscardHandler)},
			func(_ plan.Result, err error) { ended <- err })
		time.Sleep(time.Minute)
		began, cause := time.Now(), errors.New("the job was cancelled")
		r.Stop(cause)
		if err := <-ended; !errors.Is(err, cause) || time.Since(began) > 0 || out.open.Load() != 0 {
			t.Errorf("%d files are left after %v: %v", out.open.Load(), time.Since(began), err)
		}
	})
}

// TestPanicInCommit fails only the attempt, which does not wait for its other commits.
func TestPanicInCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, out := slowBench(t, 50, func(ctx context.Context, partition int) error {
			if partition == 0 {
				panic(errSync)
			}
			return backoff.Sleep(ctx, time.Hour)
		})
		began := time.Now()
		_, err := b.run("all", plan.Task{Stage: 1, Hi: 50}, "map")
		if _, ok := errors.AsType[*coro.PanicError](err); !ok || time.Since(began) > time.Minute || out.open.Load() != 0 {
			t.Errorf("%d files are left after %v: %v", out.open.Load(), time.Since(began), err)
		}
	})
}

// TestCommitsAreBounded runs more attempts than may commit at once. Each of them may hold one more file.
func TestCommitsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		most := max(64, 4*runtime.GOMAXPROCS(0))
		attempts := most / 8
		b, out := slowBench(t, 16, func(ctx context.Context, _ int) error { return backoff.Sleep(ctx, time.Hour) })
		b.job.Pool = budget.NewPool(int64(attempts)*16<<20, attempts, attempts)
		s, stop := b.scheduler()
		defer stop()
		var all []*started
		for i := range attempts {
			all = append(all, b.start(s, fmt.Sprint("all", i), plan.Task{Stage: 1, Hi: 16}, "map"))
		}
		if time.Sleep(time.Hour / 2); int(out.open.Load()) != most+attempts {
			t.Errorf("%d files are open, want %d", out.open.Load(), most+attempts)
		}
		for _, a := range all {
			if _, err := b.outcome(a); err != nil {
				t.Error(err)
			}
		}
	})
}
