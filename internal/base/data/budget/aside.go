package budget

import (
	"slices"

	"fletch/engine/coro"
)

// asidePart is the part of the limit that the shares without a seat may hold together: an eighth.
const asidePart = 8

// MostAside returns how many shares of a pool may have stepped aside at a time. It is low in a small pool, because each attempt also has
// small buffers that are not counted.
func MostAside(bytes int64, cores int) int {
	return int(min(int64(max(16, 4*cores)), bytes/spareBytes))
}

// StepAside gives the share's seat to another attempt, while its own waits for a store. It returns false, and keeps the seat, if the share
// holds too much or too many have stepped aside. It then changes places with the next share that returns, so TakeSeat follows in any case.
// Until TakeSeat, the share may hold only little, and Await takes a seat first.
func (s *Share) StepAside() bool {
	p := s.pool
	p.mu.Lock()
	defer p.unlock()
	if s.closed || s.among > 0 || s.aside || s.loan > 0 {
		return false
	}
	if !p.roomAsideLocked() || s.used > p.freeAsideLocked() {
		p.mu.stalled = append(p.mu.stalled, s)
		return false
	}
	s.setAsideLocked(true)
	return true
}

// TakeSeat parks c until a share that has stepped aside has a seat again. It returns the cause if c is cancelled.
func (s *Share) TakeSeat(c *coro.Coroutine) error {
	p := s.pool
	p.mu.Lock()
	if s.unstallLocked(); !s.aside {
		p.mu.Unlock()
		return nil
	}
	w := &waiter{share: s, due: p.mu.joined + int64(MostAside(p.mu.limit, p.cores))}
	p.mu.returning = append(p.mu.returning, w)
	p.unlock()
	return p.await(c, w)
}

func (s *Share) unstallLocked() {
	s.pool.mu.stalled = slices.DeleteFunc(s.pool.mu.stalled, func(o *Share) bool { return o == s })
}

// swapLocked gives the seats of shares that only wait for a store to those that return.
func (p *Pool) swapLocked() (settled []*waiter) {
	for ; len(p.mu.returning) > 0 && len(p.mu.stalled) > 0; p.mu.stalled = p.mu.stalled[1:] {
		if w, s := p.mu.returning[0], p.mu.stalled[0]; s.used <= p.freeAsideLocked()+w.share.used {
			s.setAsideLocked(true)
			w.share.setAsideLocked(false)
			w.granted, p.mu.returning, settled = true, p.mu.returning[1:], append(settled, w)
		}
	}
	return settled
}

// Aside returns how many shares have stepped aside.
func (p *Pool) Aside() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return int(p.mu.aside)
}

// roomAsideLocked reports whether another share like those without a seat may join them.
func (p *Pool) roomAsideLocked() bool {
	return p.mu.aside < int64(MostAside(p.mu.limit, p.cores)) && p.mu.asideBytes/max(p.mu.aside, 1) <= p.freeAsideLocked()
}

// freeAsideLocked returns how many more bytes the shares without a seat may hold.
func (p *Pool) freeAsideLocked() int64 { return p.mu.limit/asidePart - p.mu.asideBytes }

// setAsideLocked moves a share, with its bytes, from or to a seat.
func (s *Share) setAsideLocked(aside bool) {
	p, used, step := s.pool, s.used, int64(1)
	if !aside {
		step = -1
	}
	s.aside = aside
	p.mu.aside, p.mu.asideBytes = p.mu.aside+step, p.mu.asideBytes+step*used
	p.mu.shares, p.mu.used = p.mu.shares-step, p.mu.used-step*used
}
