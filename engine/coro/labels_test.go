package coro_test

import (
	"fmt"
	"runtime/pprof"
	"strings"
	"testing"

	"fletch/engine/coro"
)

// ownLabels returns the profiler's labels of the calling goroutine. No other goroutine may call it at the same time.
func ownLabels() (string, error) {
	var b strings.Builder
	err := pprof.Lookup("goroutine").WriteTo(&b, 1)
	for goroutine := range strings.SplitSeq(b.String(), "\n\n") {
		if _, labels, ok := strings.Cut(goroutine, "# labels: "); ok && strings.Contains(goroutine, "ownLabels") {
			labels, _, _ = strings.Cut(labels, "\n")
			return labels, err
		}
	}
	return "", err
}

// A call that has to wait is started by the goroutine of another coroutine's call.
func TestLabels(t *testing.T) {
	s := serve(t, untimed(coro.Config{Runners: 1, IO: 1}))
	spec := func(stage string) coro.Spec {
		return coro.Spec{Labels: pprof.WithLabels(t.Context(), pprof.Labels("stage", stage))}
	}
	release := make(chan struct{})
	first := s.Spawn(spec("1"), func(c *coro.Coroutine) error {
		coro.Go(c, func() (struct{}, error) { return <-release, nil })
		return nil
	})
	if err := result(first); err != nil {
		t.Fatal(err)
	}
	err := result(s.Spawn(spec("2"), func(c *coro.Coroutine) error {
		own, _ := ownLabels()
		waiting := coro.Go(c, ownLabels)
		close(release)
		if call, err := coro.Await(c, waiting); own != `{"stage":"2"}` || call != own {
			return fmt.Errorf("the coroutine has the labels %s, and its call %s (%v)", own, call, err)
		}
		return nil
	}))
	if err != nil {
		t.Error(err)
	}
}
