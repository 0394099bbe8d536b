package coro

import (
	"cmp"
	"context"
)

// RunAlone runs a coroutine on a scheduler of its own, and returns its error. It is for a goroutine that is no coroutine,
// but has to call code that awaits futures. The coroutine is cancelled when ctx ends.
func RunAlone(ctx context.Context, name string, entry func(*Coroutine) error) error {
	s, err := New(Config{Runners: 1})
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c := s.Spawn(Spec{Name: name, Labels: ctx}, func(c *Coroutine) error {
		defer stop()
		return entry(c)
	})
	stuck := s.Run(ctx)
	<-c.Done()
	return cmp.Or(c.Err(), stuck)
}
