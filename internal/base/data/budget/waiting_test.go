package budget

import (
	"testing"

	"fletch/engine/coro"
)

// TestJoinWaiting has more waiting shares than seats. They divide half of the limit, and an ordinary attempt gets its seat and the rest.
func TestJoinWaiting(t *testing.T) {
	p := NewPool(100*mebi, 1, 1)
	var waiting []*Share
	for range 5 {
		s := p.JoinWaiting(5)
		if s.Sure() != 10*mebi || !s.Take(10*mebi) || s.Take(1) {
			t.Fatalf("a waiting share is sure of %d bytes, want a tenth of the limit", s.Sure())
		}
		waiting = append(waiting, s)
	}
	c := startScheduler(t, coro.Config{Runners: 1}).Spawn(coro.Spec{}, func(c *coro.Coroutine) error {
		seated, err := p.Join(c)
		if err != nil {
			return err
		}
		defer seated.Close()
		if !seated.Take(50*mebi) || seated.Take(1) {
			t.Error("the seated share does not get exactly the other half")
		}
		for _, s := range waiting {
			s.Close()
		}
		if !seated.Take(50 * mebi) {
			t.Error("the memory of closed shares is not free")
		}
		return nil
	})
	<-c.Done()
	if err := c.Err(); err != nil || p.Used() != 0 {
		t.Errorf("error %v, %d bytes are left", err, p.Used())
	}
}

func TestWaitingSharesHaveOneLimit(t *testing.T) {
	p := NewPool(128*mebi, 8, 8)
	a, b := p.JoinWaiting(2), p.JoinWaiting(2)
	if a.Must(100 * mebi); a.Most() != 128*mebi || b.Most() != 28*mebi {
		t.Errorf("the shares may need %d and %d bytes", a.Most(), b.Most())
	}
}
