package optest

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/sync/errgroup"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
)

// OnCoroutine runs f as an attempt, with unlimited memory.
func OnCoroutine(t testing.TB, f func(*exec.Task) error) {
	t.Helper()
	OnCoroutineWithin(t, 1<<40, f)
}

// OnCoroutineWithin runs f as an attempt whose share has the given number of bytes.
func OnCoroutineWithin(t testing.TB, shareBytes int64, f func(*exec.Task) error) {
	t.Helper()
	if err := RunOnCoroutine(t, &exec.Task{}, shareBytes, f); err != nil {
		t.Fatal(err)
	}
}

// RunOnCoroutine runs f with a task and a share of the given size. It checks that f gives back all memory.
func RunOnCoroutine(t testing.TB, task *exec.Task, shareBytes int64, f func(*exec.Task) error) error {
	t.Helper()
	return RunInPool(t, task, budget.NewPool(shareBytes, 1, 1), f)
}

// RunInPool is RunOnCoroutine with a share of a given pool. The task may have tables that it shares with others.
func RunInPool(t testing.TB, task *exec.Task, pool *budget.Pool, f func(*exec.Task) error) error {
	t.Helper()
	s, err := coro.New(coro.Config{Runners: 1, BlockedAfter: time.Hour, Grace: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	var g errgroup.Group
	g.Go(func() error { return s.Run(ctx) })
	task.Context, task.Progress, task.Log = ctx, new(exec.Progress), slog.New(slog.DiscardHandler)
	if task.Memory == nil {
		task.Memory = memory.NewGoAllocator()
	}
	uncounted := task.Memory
	if task.Spill == nil {
		task.Spill = &MemorySpill{}
	}
	shared := task.Shared
	if shared == nil {
		task.Shared = new(exec.State)
	}
	if task.Partitions == nil {
		task.Partitions = func(int) int { return 1 }
	}
	if task.Writers == nil {
		task.Writers = func(int) string { return "" }
	}
	c := s.Spawn(coro.Spec{Name: t.Name()}, func(c *coro.Coroutine) (err error) {
		task.Coroutine = c
		if task.Share, err = pool.Join(c); err != nil {
			return err
		}
		task.Memory = allocator{exec.Counted(uncounted, task.Share), uncounted}
		return runAsRoot(task, f)
	})
	<-c.Done()
	stop()
	if err := g.Wait(); err != nil {
		t.Error(err)
	}
	if used := task.Share.Used(); used != 0 {
		t.Errorf("%d bytes of the share were not given back", used)
	}
	if shared == nil {
		task.Shared.Close()
		if used := pool.Used(); used != 0 {
			t.Errorf("%d bytes were not given back", used)
		}
	}
	return c.Err()
}

// runAsRoot calls f as the root of a stage, which is node 0. Another node makes the stage depend on the order of the records.
func runAsRoot(task *exec.Task, f func(*exec.Task) error) error {
	root := &exec.Operator{Running: new(atomic.Int64), Pull: func(task *exec.Task, _ exec.Source, _ exec.Stream) error { return f(task) }}
	ordered := &exec.Operator{ID: 1, Kind: plan.Narrow, Order: plan.UsesOrder}
	root.Kind = plan.Source
	return exec.Program{root, ordered}.Run(task, &plan.Stage{Nodes: []int{0, 1}}, nil, nil)
}

// allocator is that of a task.
type allocator struct {
	memory.Allocator
	uncounted memory.Allocator
}

// Ticks returns the progress of a task.
func Ticks(t *exec.Task) int64 {
	t.PublishTicks()
	return t.Progress.Ticks.Load()
}

// Arriving returns an allocator for the batches that a task reads. It does not take their bytes from the task's share.
func Arriving(t *exec.Task) memory.Allocator { return t.Memory.(allocator).uncounted }

// AttemptOf runs f as an attempt. It checks that all Arrow memory and all spilled runs are released, and adds the number of
// spilled runs to spilled.
func AttemptOf(t testing.TB, spill *MemorySpill, share int64, spilled *int, f func(*exec.Task) error) error {
	mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
	err := RunOnCoroutine(t, &exec.Task{Spill: spill, Memory: mem}, share, f)
	if spill.Open() != 0 {
		t.Errorf("%d spilled runs are still open", spill.Open())
	}
	spill.Close()
	mem.AssertSize(t, 0)
	*spilled += spill.Runs
	return err
}

// WithAnother runs f as one of two attempts that share 32 MiB. The other attempt begins when f calls join, and holds nothing.
func WithAnother(t *testing.T, spill *MemorySpill, f func(task *exec.Task, join func()) error) {
	t.Helper()
	defer spill.Close()
	pool := budget.NewPool(32<<20, 2, 2)
	err := RunInPool(t, &exec.Task{Spill: spill}, pool, func(task *exec.Task) error {
		var other *budget.Share
		defer func() { other.Close() }()
		return f(task, func() {
			var err error
			if other, err = pool.Join(task.Coroutine); err != nil {
				t.Error(err)
			}
		})
	})
	if err != nil {
		t.Error(err)
	}
}
