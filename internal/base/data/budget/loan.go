package budget

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"fletch/engine/coro"
)

const (
	// overdraftPart is the part of the limit by which a single loan may exceed it. A loan is an estimate, and the other shares spill to make up for it.
	overdraftPart = 4
	// evictionPatience is how long a borrower waits while no share takes or returns anything, before it evicts others. The running shares may
	// be waiting for a borrower, for example for its database connection or a lock of the job.
	evictionPatience = 5 * time.Second
	// loanPatience is that time if evictions would not make room. The loan is then granted beyond the limit.
	loanPatience = time.Minute
)

// ErrEvicted means that all attempts have waited for each other's memory. This one has to close its share and start over.
var ErrEvicted = errors.New("the task has to start over, because another one needs its memory")

// Borrow raises the share's guarantee to the given bytes, or to the whole pool if that has fewer, until Repay. It takes nothing. It parks c
// until the other shares have made room, and returns ErrEvicted, or the cause if c is cancelled.
func (s *Share) Borrow(c *coro.Coroutine, bytes int64) error {
	p := s.pool
	p.mu.Lock()
	bytes = min(bytes, p.mu.limit)
	needless := s.closed || s.among > 0 || bytes <= max(s.loan, p.mu.most)
	p.mu.Unlock()
	if needless {
		return nil
	}
	if err := s.TakeSeat(c); err != nil {
		return err
	}
	w := &waiter{share: s, loan: bytes}
	p.mu.Lock()
	s.borrowed = true
	s.setLoanLocked(0) // a waiting share needs only what it holds
	p.mu.borrowing = append(p.mu.borrowing, w)
	var deadline *time.Timer
	w.changes = p.mu.changes
	deadline = time.AfterFunc(evictionPatience, func() {
		p.mu.Lock()
		defer p.unlock()
		if slices.Contains(p.mu.borrowing, w) {
			if w.quiet += evictionPatience; w.changes != p.mu.changes {
				w.quiet, w.changes = 0, p.mu.changes
			}
			deadline.Reset(evictionPatience)
		}
	})
	defer deadline.Stop()
	p.unlock()
	return p.await(c, w)
}

// Repay lowers the share's loan as far as it can, but not below keep. A share that holds more than its minimum keeps that, and some room
// for its operators.
func (s *Share) Repay(keep int64) {
	if !s.borrowed {
		return
	}
	p := s.pool
	p.mu.Lock()
	defer p.unlock()
	if minimum := p.minimumLocked(); s.used > minimum {
		keep = max(keep, s.used+minimum/2)
	}
	s.setLoanLocked(min(s.loan, keep))
}

// Err returns ErrEvicted if a wait has ended with it. The job's own code may have seen that error, and dropped it.
func (s *Share) Err() error {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.evicted {
		return ErrEvicted
	}
	return nil
}

// setLoanLocked changes the loan. The pool counts all of a loan as used.
func (s *Share) setLoanLocked(bytes int64) {
	s.pool.mu.used += max(s.used, bytes) - max(s.used, s.loan)
	s.pool.mu.lent += bytes - s.loan
	if s.loan = bytes; bytes > 0 {
		s.pool.mu.changes++
	}
}

// missing returns what the pool has to add to the share for the loan.
func (w *waiter) missing() int64 { return max(w.loan-w.share.used, 0) }

// nextBorrowerLocked returns the waiting borrower that misses least, or nil.
func (p *Pool) nextBorrowerLocked() *waiter {
	if len(p.mu.borrowing) == 0 {
		return nil
	}
	return slices.MinFunc(p.mu.borrowing, func(a, b *waiter) int { return cmp.Compare(a.missing(), b.missing()) })
}

// freeLocked returns what the shares may still take. The next borrower's memory is set aside, so that the others spill.
func (p *Pool) freeLocked() int64 {
	free := p.forSharesLocked() - p.mu.used
	if w := p.nextBorrowerLocked(); w != nil {
		free -= w.missing()
	}
	return free
}

// seatIsFreeLocked reports whether another share may be seated. It would compete with borrowers, so these go first.
func (p *Pool) seatIsFreeLocked() bool {
	return p.mu.shares < max(p.seatsLocked()-p.mu.blocked, 1) && len(p.mu.borrowing) == 0 && (p.mu.lent == 0 || p.freeLocked() >= p.minimumLocked())
}

// lendLocked settles one request for the sake of the next borrower, and returns it. It returns nil if the borrower has to wait.
func (p *Pool) lendLocked() *waiter {
	w := p.nextBorrowerLocked()
	if w == nil {
		return nil
	}
	free, stuck := p.freeLocked(), int64(len(p.mu.waiting)+len(p.mu.borrowing)) >= p.mu.shares
	quiet := w.quiet > 0 && w.changes == p.mu.changes
	if p.mu.lent == 0 || stuck {
		free += p.mu.limit / overdraftPart
	}
	if free < 0 && w.quiet < loanPatience {
		if !stuck && !quiet {
			return nil
		}
		victim, evictable := p.victimLocked(w)
		if !stuck && free+evictable < 0 {
			return nil
		}
		if victim != nil {
			p.evictLocked(victim)
			return victim
		}
	}
	p.removeLocked(w)
	w.share.setLoanLocked(w.loan)
	w.granted = true
	return w
}

// victimLocked returns the request of the share to evict, or nil, and what all candidates hold. Among those that hold at least half of the
// average, it chooses the one that has joined last, and so loses least work.
func (p *Pool) victimLocked(except *waiter) (victim *waiter, evictable int64) {
	candidates := slices.DeleteFunc(slices.Concat(p.mu.waiting, p.mu.borrowing), func(w *waiter) bool { return w == except || !w.share.Evictable })
	for _, w := range candidates {
		evictable += max(w.share.used, w.share.loan)
	}
	for _, w := range candidates {
		if s := w.share; max(s.used, s.loan) >= evictable/int64(2*len(candidates)) && (victim == nil || s.number > victim.share.number) {
			victim = w
		}
	}
	return victim, evictable
}

// evictLocked fails a request, and blocks its share's seat and all empty ones.
func (p *Pool) evictLocked(victim *waiter) {
	p.removeLocked(victim)
	victim.err, victim.share.evicted = ErrEvicted, true
	p.mu.blocked = max(p.seatsLocked()-p.mu.shares+1, 0)
	p.mu.changes++ // the victim gets time to close its share
}

// unblockLocked opens one blocked seat after an attempt has ended, or all if it was the last one.
func (p *Pool) unblockLocked() {
	p.mu.blocked = max(min(p.mu.blocked, p.seatsLocked()-1)-1, 0)
	if p.mu.shares+p.mu.aside == 0 && len(p.mu.joining) == 0 {
		p.mu.blocked = 0
	}
}
