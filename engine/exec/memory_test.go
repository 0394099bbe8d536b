package exec_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/budget"
)

// TestHold takes memory for buffers in small increments. They get the share's guaranteed minimum, even if operators of the task hold
// most of it, and not more.
func TestHold(t *testing.T) {
	const limit, increment = 100, 10
	s, err := coro.New(coro.Config{Runners: 1, BlockedAfter: time.Hour, Grace: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1) // Run's result
	go func() { ended <- s.Run(ctx) }()
	c := s.Spawn(coro.Spec{Name: "test"}, func(c *coro.Coroutine) error {
		share, err := budget.NewPool(limit, 1, 1).Join(c)
		if err != nil {
			return err
		}
		task := &exec.Task{Context: ctx, Coroutine: c, Share: share, Progress: &exec.Progress{}}
		share.Must(limit - 2*increment)
		held := int64(0)
		for err == nil && held < 10*limit {
			if err = task.Buffers(false).Hold(increment); err == nil {
				held += increment
			}
		}
		if tooLarge, ok := errors.AsType[*budget.TooLargeError](err); !ok || held != limit || tooLarge.Bytes != limit+increment {
			t.Errorf("%d bytes are held, then %v", held, err)
		}
		if task.Buffers(false).TryHold(1) {
			t.Error("another byte is granted")
		}
		task.Buffers(false).Drop(held)
		if share.Used() != limit-2*increment || !task.Buffers(false).TryHold(increment) {
			t.Errorf("%d bytes are used once they have been given back", share.Used())
		}
		return nil
	})
	<-c.Done()
	cancel()
	if err := errors.Join(c.Err(), <-ended); err != nil && !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestHoldBesideSink has a sink that has taken all that was free. The source must still get more buffers.
func TestHoldBesideSink(t *testing.T) {
	const limit = 16 << 20
	optest.OnCoroutineWithin(t, limit, func(task *exec.Task) error {
		source, sink := task.Buffers(false), task.Buffers(true)
		if !sink.TryHold(limit) {
			t.Fatal("the share is not free")
		}
		defer sink.Drop(limit)
		err := source.Hold(limit / 4)
		if err == nil {
			source.Drop(limit / 4)
		}
		return err
	})
}
