package budget

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine/coro"
)

// lender is a pool of 128 MiB with eight seats, in a synctest bubble.
type lender struct {
	*Pool
	sched *coro.Scheduler
}

func withLender(t *testing.T, f func(*testing.T, lender)) {
	synctest.Test(t, func(t *testing.T) {
		f(t, lender{NewPool(128*mebi, 8, 8), startScheduler(t, coro.Config{Runners: 1, BlockedAfter: time.Hour})})
	})
}

func (l lender) spawn(f func(*coro.Coroutine) error) *coro.Coroutine {
	defer synctest.Wait()
	return l.sched.Spawn(coro.Spec{}, f)
}

// seat returns n shares that hold some bytes each.
func (l lender) seat(n int, bytes int64) (shares []*Share) {
	for range n {
		l.spawn(func(c *coro.Coroutine) error {
			s, err := l.Join(c)
			s.Must(bytes)
			s.Evictable, shares = true, append(shares, s)
			return err
		})
	}
	return shares
}

func (l lender) join() *coro.Coroutine {
	return l.spawn(func(c *coro.Coroutine) error { _, err := l.Join(c); return err })
}

func (l lender) borrow(s *Share, bytes int64) *coro.Coroutine {
	return l.spawn(func(c *coro.Coroutine) error { return s.Borrow(c, bytes) })
}

func parked(c *coro.Coroutine) bool {
	synctest.Wait()
	select {
	case <-c.Done():
		return false
	default:
		return true
	}
}

func TestLoan(t *testing.T) {
	withLender(t, func(t *testing.T, l lender) {
		s := l.seat(7, 15*mebi)
		first, late := l.borrow(s[0], 80*mebi), l.join()
		if !parked(first) || !parked(late) || s[1].Take(0) {
			t.Fatal("until there is room, the borrower and new shares must wait, and the others must be refused")
		}
		s[1].Give(15 * mebi)
		if parked(first) || !s[0].Take(65*mebi) || s[0].Take(1) || !parked(late) {
			t.Fatal("the borrower alone must get its loan, and no more")
		}
		second := l.borrow(s[1], 60*mebi)
		if s[0].Repay(0); !parked(second) {
			t.Fatal("memory that is in use was lent")
		}
		s[0].Give(80 * mebi)
		if s[0].Repay(0); parked(second) {
			t.Fatal("a repaid loan was not passed on")
		}
		if s[1].Close(); parked(late) || l.Used() != 75*mebi {
			t.Errorf("a seat stays empty after all loans, or %d bytes are used", l.Used())
		}
	})
}

func TestEviction(t *testing.T) {
	withLender(t, func(t *testing.T, l lender) {
		s := l.seat(8, 10*mebi)
		s[7].Evictable = false
		var all []*coro.Coroutine
		for i := range s {
			all = append(all, l.borrow(s[i], 100*mebi))
		}
		for i, c := range all {
			if evicted := i == 6; parked(c) == evicted || errors.Is(s[i].Err(), ErrEvicted) != evicted {
				t.Fatalf("share %d: parked is %v, the error %v", i, parked(c), s[i].Err())
			}
		}
		s[6].Close()
		for i, c := range all {
			if parked(c) {
				t.Fatalf("share %d waits after all older ones have ended", i)
			}
			s[i].Close()
		}
	})
}

// TestEvictionBesideIdleShare has a share that waits for something else than the pool, and a young one that is not worth evicting.
func TestEvictionBesideIdleShare(t *testing.T) {
	withLender(t, func(t *testing.T, l lender) {
		large, small, began := l.seat(2, 50*mebi), l.seat(2, 0), time.Now()
		first, second, young := l.borrow(large[0], 120*mebi), l.borrow(large[1], 120*mebi), l.borrow(small[1], 120*mebi)
		if <-second.Done(); !errors.Is(second.Err(), ErrEvicted) || !parked(young) || time.Since(began) != evictionPatience {
			t.Fatalf("error %v after %v, or the young share is evicted", second.Err(), time.Since(began))
		}
		young.Cancel(errCause)
		if large[1].Close(); parked(first) {
			t.Fatal("the eviction has made no room")
		}
		large[0].Repay(0)
		third, fourth := l.join(), l.join()
		if !parked(third) {
			t.Error("the evicted share's seat is taken at once")
		}
		if large[0].Close(); parked(fourth) {
			t.Error("the seat stays empty after the borrower has ended")
		}
	})
}

func TestIdlePoolHasAllSeats(t *testing.T) {
	withLender(t, func(t *testing.T, l lender) {
		s := l.seat(2, 50*mebi)
		l.borrow(s[0], 120*mebi)
		l.borrow(s[1], 120*mebi)
		s[1].Close()
		if s[0].Close(); s[1].Err() == nil || len(l.seat(8, 0)) != 8 {
			t.Error("no share was evicted, or seats stay blocked")
		}
	})
}

func TestLoanLeavesCommonMemory(t *testing.T) {
	withLender(t, func(t *testing.T, l lender) {
		if parked(l.borrow(l.seat(1, 0)[0], 128*mebi)) || !l.NewCommon().Take(mebi) {
			t.Error("the loan or a small table is refused")
		}
	})
}

// TestLoanIsOverdue has a neighbour that waits for something else than the pool.
func TestLoanIsOverdue(t *testing.T) {
	withLender(t, func(t *testing.T, l lender) {
		s, began := l.seat(2, 60*mebi), time.Now()
		cancelled := l.borrow(s[0], 128*mebi)
		if cancelled.Cancel(errCause); parked(cancelled) || !s[1].Take(1) {
			t.Fatal("a cancelled request still counts")
		}
		c := l.borrow(s[0], 128*mebi)
		s[1].Give(1)
		if <-c.Done(); c.Err() != nil || time.Since(began) != evictionPatience+loanPatience {
			t.Errorf("error %v after %v", c.Err(), time.Since(began))
		}
	})
}
