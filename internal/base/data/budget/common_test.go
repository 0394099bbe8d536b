package budget

import (
	"testing"

	"fletch/engine/coro"
)

// TestCommon takes common memory beside that of shares. It counts once, lowers what the shares may take, and leaves them three quarters of
// the limit.
func TestCommon(t *testing.T) {
	sched := startScheduler(t, coro.Config{Runners: 1})
	p := NewPool(100*mebi, 2, 2)
	c := sched.Spawn(coro.Spec{}, func(c *coro.Coroutine) error {
		a, err := p.Join(c)
		if err != nil {
			return err
		}
		defer a.Close()
		b, err := p.Join(c)
		if err != nil {
			return err
		}
		defer b.Close()
		first, second := p.NewCommon(), p.NewCommon()
		if !first.Take(10*mebi) || !second.Take(10*mebi) || second.Take(6*mebi) {
			t.Error("a quarter of the limit can't be taken, or more can")
		}
		if got := p.Used(); got != 20*mebi {
			t.Errorf("%d bytes are taken", got)
		}
		if a.Sure() != 40*mebi || !a.Take(40*mebi) || a.Take(1) || !b.Take(40*mebi) {
			t.Errorf("each share is sure of %d bytes, want half of what is left", a.Sure())
		}
		if first.Take(1) {
			t.Error("common memory is taken from the shares")
		}
		first.Give(5 * mebi)
		first.Close()
		second.Close()
		if got := p.Used(); got != 80*mebi || !a.Take(10*mebi) {
			t.Errorf("%d bytes are taken after all common memory was returned", got)
		}
		return nil
	})
	<-c.Done()
	if err := c.Err(); err != nil || p.Used() != 0 {
		t.Errorf("error %v, %d bytes are left", err, p.Used())
	}
}

// TestCommonAndLimit lowers the limit below what is taken in common. The shares still have half of it.
func TestCommonAndLimit(t *testing.T) {
	sched := startScheduler(t, coro.Config{Runners: 1})
	p := NewPool(100*mebi, 1, 1)
	common := p.NewCommon()
	if !common.Take(25 * mebi) {
		t.Fatal("a quarter of the limit can't be taken")
	}
	p.SetLimit(40 * mebi)
	c := sched.Spawn(coro.Spec{}, func(c *coro.Coroutine) error {
		s, err := p.Join(c)
		if err != nil {
			return err
		}
		defer s.Close()
		if !s.Take(20*mebi) || s.Take(1) {
			t.Errorf("the share has %d bytes, want half of the limit", s.Used())
		}
		return nil
	})
	<-c.Done()
	common.Close()
	if err := c.Err(); err != nil || p.Used() != 0 {
		t.Errorf("error %v, %d bytes are left", err, p.Used())
	}
}
