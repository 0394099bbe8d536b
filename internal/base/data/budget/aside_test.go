package budget

import (
	"errors"
	"testing"
	"testing/synctest"

	"fletch/engine/coro"
)

// TestStepAside lets many attempts wait for a store with one seat. As many as the memory allows wait at once, and one computes at a time.
func TestStepAside(t *testing.T) {
	for _, c := range []struct {
		name        string
		limit, held int64
		want        int
	}{
		{"ample", 1024 * mebi, mebi, 16},
		{"small pool", 128 * mebi, mebi, 4},
		{"large shares", 1024 * mebi, 30 * mebi, 4},
		{"too large", 1024 * mebi, 129 * mebi, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			sched := startScheduler(t, coro.Config{Runners: 1})
			p := NewPool(c.limit, 1, 1)
			var answer coro.Future[struct{}]
			var all []*coro.Coroutine
			computing := 0
			for range 40 {
				all = append(all, sched.Spawn(coro.Spec{}, func(co *coro.Coroutine) error {
					s, err := p.Join(co)
					if err != nil {
						return err
					}
					defer s.Close()
					if s.Must(c.held); s.StepAside() && s.Take(c.limit/asidePart) {
						t.Errorf("%s: a share without a seat takes more than all of them may", c.name)
					}
					_, err = coro.Await(co, &answer)
					if err := errors.Join(err, s.TakeSeat(co)); err != nil {
						return err
					}
					if computing++; computing > 1 {
						t.Errorf("%s: %d attempts have the one seat", c.name, computing)
					}
					defer func() { computing-- }()
					return co.Yield()
				}))
			}
			synctest.Wait()
			if got := p.Aside(); got != c.want {
				t.Errorf("%s: %d attempts have stepped aside, want %d", c.name, got, c.want)
			}
			answer.Complete(struct{}{}, nil)
			for _, co := range all {
				if <-co.Done(); co.Err() != nil {
					t.Error(co.Err())
				}
			}
			if p.Used() != 0 || p.Aside() != 0 {
				t.Errorf("%s: %d bytes and %d shares are left", c.name, p.Used(), p.Aside())
			}
		})
	}
}

// A share must not return to its seat with more than it may hold there.
func TestAsideHoldsOneShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(4096*mebi, 64, 64)
		co := startScheduler(t, coro.Config{Runners: 1}).Spawn(coro.Spec{}, func(co *coro.Coroutine) error {
			s, err := p.Join(co)
			if err != nil {
				return err
			}
			defer s.Close()
			if !s.StepAside() || s.Take(s.Sure()+1) || !s.Take(s.Sure()) {
				t.Errorf("a share without a seat holds %d bytes, want its minimum, %d", s.Used(), s.Sure())
			}
			return nil
		})
		if <-co.Done(); co.Err() != nil {
			t.Error(co.Err())
		}
	})
}

// A seated share that is alone may hold the whole pool, including the part for those that step aside.
func TestAsideTakesOnlyFreeMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(64*mebi, 2, 2)
		co := startScheduler(t, coro.Config{Runners: 1}).Spawn(coro.Spec{}, func(co *coro.Coroutine) error {
			aside, err := p.Join(co)
			if err != nil {
				return err
			}
			defer aside.Close()
			seated, err := p.Join(co)
			if err != nil {
				return err
			}
			defer seated.Close()
			if !aside.StepAside() || !seated.Take(62*mebi) {
				return errors.New("the seated share does not have the pool to itself")
			}
			if aside.Take(3*mebi) || !aside.Take(2*mebi) {
				t.Errorf("with 2 MiB free, the other share has taken %d bytes", aside.Used())
			}
			return nil
		})
		if <-co.Done(); co.Err() != nil {
			t.Error(co.Err())
		}
	})
}

// TestReturningShareIsSeated queues many attempts that never step aside. Only some of them may overtake a share that returns.
func TestReturningShareIsSeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sched := startScheduler(t, coro.Config{Runners: 1})
		p := NewPool(1024*mebi, 1, 1)
		var answer, computed coro.Future[struct{}]
		var all []*coro.Coroutine
		ended, most := 0, 1+MostAside(1024*mebi, 1) // one has the seat already
		for i := range 40 {
			all = append(all, sched.Spawn(coro.Spec{}, func(co *coro.Coroutine) error {
				s, err := p.Join(co)
				if err != nil {
					return err
				}
				defer s.Close()
				if i > 0 {
					_, err = coro.Await(co, &computed)
					ended++
					return err
				}
				s.StepAside()
				_, err = coro.Await(co, &answer)
				if err = errors.Join(err, s.TakeSeat(co)); ended > most {
					t.Errorf("%d attempts went first, want at most %d", ended, most)
				}
				return err
			}))
			synctest.Wait()
		}
		answer.Complete(struct{}{}, nil)
		synctest.Wait()
		computed.Complete(struct{}{}, nil)
		for _, co := range all {
			if <-co.Done(); co.Err() != nil {
				t.Error(co.Err())
			}
		}
	})
}
