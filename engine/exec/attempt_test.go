package exec

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/sync/errgroup"

	"fletch/engine/budget"
	"fletch/engine/coro"
)

// OnCoroutine runs f as an attempt, with unlimited memory.
func OnCoroutine(t testing.TB, f func(*Task) error) {
	t.Helper()
	OnCoroutineWithin(t, 1<<40, f)
}

// OnCoroutineWithin runs f as an attempt whose share has the given number of bytes.
func OnCoroutineWithin(t testing.TB, shareBytes int64, f func(*Task) error) {
	t.Helper()
	if err := runOnCoroutine(t, &Task{}, shareBytes, f); err != nil {
		t.Fatal(err)
	}
}

// runOnCoroutine runs f with a task and a share of the given size. It checks that f gives back all memory.
func runOnCoroutine(t testing.TB, task *Task, shareBytes int64, f func(*Task) error) error {
	t.Helper()
	return runInPool(t, task, budget.NewPool(shareBytes, 1, 1), f)
}

// runInPool is runOnCoroutine with a share of a given pool. The task may have tables that it shares with others.
func runInPool(t testing.TB, task *Task, pool *budget.Pool, f func(*Task) error) error {
	t.Helper()
	s, err := coro.New(coro.Config{Runners: 1, BlockedAfter: time.Hour, Grace: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	var g errgroup.Group
	g.Go(func() error { return s.Run(ctx) })
	task.Context, task.Progress, task.Log = ctx, new(Progress), slog.New(slog.DiscardHandler)
	if task.Memory == nil {
		task.Memory = memory.NewGoAllocator()
	}
	uncounted := task.Memory
	if task.Spill == nil {
		task.Spill = &MemorySpill{}
	}
	tables := task.Tables
	if tables == nil {
		task.Tables = NewSharedTables(pool)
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
		task.Memory = Counted(uncounted, task.Share)
		return task.unwinding(func() error { return f(task) })
	})
	<-c.Done()
	stop()
	if err := g.Wait(); err != nil {
		t.Error(err)
	}
	if used := task.Share.Used(); used != 0 {
		t.Errorf("%d bytes of the share were not given back", used)
	}
	if tables == nil {
		task.Tables.Close()
		if used := pool.Used(); used != 0 {
			t.Errorf("%d bytes were not given back", used)
		}
	}
	return c.Err()
}

// arriving returns an allocator for the batches that a task reads. It does not take their bytes from the task's share.
func arriving(t *Task) memory.Allocator { return t.Memory.(*counted).Allocator }

// unwinding calls f and ends the run as Program.Run does. If f unwinds the run, that becomes an error.
func (t *Task) unwinding(f func() error) (err error) {
	ended := false
	defer func() {
		err = errors.Join(err, t.recovered(recover(), ended))
		t.end()
	}()
	err = f()
	ended = true
	return err
}
