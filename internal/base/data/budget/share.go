package budget

import (
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"fletch/engine/coro"
	"fletch/internal/base/text/units"
)

// Share is the memory that one attempt holds. Repay and the methods that park belong to its coroutine. The others may be called from any
// goroutine. Close returns everything. After that a Share takes nothing, and Give does nothing.
type Share struct {
	// Evictable says that the attempt can start over: see ErrEvicted. The owner sets it before it first waits.
	Evictable bool
	// Waits, unless it is nil, is true while the share waits.
	Waits *atomic.Bool

	pool *Pool
	// gauge mirrors used for readers without the lock. After Close it exceeds every limit.
	gauge atomic.Int64
	// among is zero unless the share has no seat: see Pool.JoinWaiting.
	among int64
	// Guarded by the pool's lock.
	used, peak, granted int64
	aside               bool // see StepAside
	closed              bool
	number              int64 // in the order of joining
	loan                int64 // see Borrow
	borrowed, evicted   bool  // at any time
}

// Take takes n bytes if the share may have them now.
func (s *Share) Take(n int64) bool {
	assert(n)
	if n == 0 && s.withinMinimum() {
		return true
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.takeLocked(n)
}

func (s *Share) takeLocked(n int64) bool {
	p := s.pool
	// Compare differences: a sum could wrap around if a damaged length asks for the bytes.
	lent := s.loan > 0 && n <= s.loan-s.used
	if s.closed || !lent && (n > s.mostNowLocked()-s.used || s.among == 0 && n > p.freeLocked()+max(s.loan-s.used, 0)) {
		return false
	}
	s.addLocked(n)
	return true
}

// mostNowLocked returns how much the share may hold if that is free.
func (s *Share) mostNowLocked() int64 {
	if s.among > 0 {
		return s.pool.mu.limit / 2 / s.among
	}
	if s.aside { // with more than its minimum, it would be refused everything once it has a seat
		return min(s.used+s.pool.freeAsideLocked(), s.pool.minimumLocked())
	}
	return s.pool.forSharesLocked() / s.pool.mu.shares
}

func (s *Share) addLocked(n int64) {
	if s.used += n; s.among > 0 {
		s.pool.mu.common += n
	} else if s.aside {
		s.pool.mu.asideBytes += n
	} else {
		s.pool.mu.used += max(s.used, s.loan) - max(s.used-n, s.loan)
	}
	s.pool.mu.changes++
	s.peak = max(s.peak, s.used)
	s.granted += max(n, 0)
	s.gauge.Store(s.used)
	s.pool.updateGaugesLocked()
}

// Must takes n bytes even beyond the limit. It is for small amounts, and for memory that is in use already. What exceeds the limit keeps
// all shares from taking more.
func (s *Share) Must(n int64) {
	assert(n)
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if !s.closed {
		s.addLocked(n)
	}
}

// Give returns n bytes that were taken.
func (s *Share) Give(n int64) {
	if assert(n); n == 0 {
		return
	}
	p := s.pool
	p.mu.Lock()
	defer p.unlock()
	switch {
	case s.closed:
	case n > s.used:
		panic(fmt.Sprintf("budget: %d bytes are given back, %d were taken", n, s.used))
	default:
		s.addLocked(-n)
	}
}

// assert checks a number of bytes.
func assert(n int64) {
	if n < 0 {
		panic(fmt.Sprintf("budget: %d bytes", n))
	}
}

// TooLargeError means that an attempt needs more at once than it can get.
type TooLargeError struct{ Bytes, Share int64 }

func (e *TooLargeError) Error() string {
	needed, share := units.Memory(e.Bytes), units.Memory(e.Share)
	if needed == share { // after rounding
		needed = "more than " + needed
	}
	return fmt.Sprintf("%s are needed at once, but a task can have at most %s: give more with --memory", needed, share)
}

// errClosed means that an attempt asks for memory after its end.
var errClosed = errors.New("the share of the memory has been given back")

// Await takes n bytes and parks c until they are available. Before it calls Await, the owner returns all the memory that it can. If the
// share would then hold more than it was ever guaranteed, and the bytes are not free at once, the error is a *TooLargeError: the owner may
// Borrow then. Other errors are those of Borrow.
func (s *Share) Await(c *coro.Coroutine, n int64) error {
	assert(n)
	if n == 0 {
		return nil
	}
	if err := s.TakeSeat(c); err != nil {
		return err
	}
	p := s.pool
	p.mu.Lock()
	if s.closed {
		p.mu.Unlock()
		return errClosed
	}
	w := &waiter{share: s, bytes: n}
	p.mu.waiting = append(p.mu.waiting, w)
	p.unlock()
	return p.await(c, w)
}

// Sure returns the share's guaranteed minimum. The share may have to wait for it. It changes with the pool's limit.
func (s *Share) Sure() int64 {
	if s.among == 0 {
		return s.pool.gauges.minimum.Load()
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.mostNowLocked()
}

// Most returns how much an attempt may need without failing: the greatest limit that the pool has had. Shares without seats can't wait for
// a loan, so they have that much together.
func (s *Share) Most() int64 {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.among > 0 {
		return max(s.pool.mu.greatest-s.pool.mu.common+s.used, s.pool.mu.most)
	}
	return s.pool.mu.greatest
}

// Used returns the bytes that the share holds.
func (s *Share) Used() int64 {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.used
}

// Peak returns the most bytes that the share has held at a time.
func (s *Share) Peak() int64 {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.peak
}

// Granted returns the sum of all bytes that were taken.
func (s *Share) Granted() int64 {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.granted
}

// Close returns everything and leaves the pool. A second call does nothing.
func (s *Share) Close() {
	s.pool.mu.Lock()
	defer s.pool.unlock()
	if !s.closed {
		s.closeLocked()
	}
}

func (s *Share) closeLocked() {
	if s.unstallLocked(); s.aside {
		s.setAsideLocked(false)
	}
	s.setLoanLocked(0)
	s.addLocked(-s.used)
	s.closed = true
	s.gauge.Store(math.MaxInt64)
	if s.among == 0 {
		s.pool.mu.shares--
	}
	if !s.evicted {
		s.pool.unblockLocked()
	}
}

// Pool returns the pool that the share belongs to.
func (s *Share) Pool() *Pool { return s.pool }
