// Package sched runs simulated processes one call at a time, in a reproducible order, and injects faults into them.
// A call is a request to a disk, a store or a database.
//
// Each process is a synctest bubble with its own clock. It runs until all its goroutines are blocked and one of them
// waits in Process.Do. Then its root goroutine parks on a channel from outside the bubble, which stops that clock. So
// at most one process runs at any time, and it can have the program's global variables to itself.
//
// Between two calls, a process affects no other. It may therefore sleep ahead of the scheduler's clock: its next call
// waits until that has caught up.
package sched

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const (
	callTime = time.Millisecond
	// patience is how long Wait and Drain let processes run. It exceeds the engine's own time limits.
	patience = 15 * time.Minute
)

// Scheduler has the processes of one simulation. Only one scheduler may be in use at a time.
type Scheduler struct {
	// AfterCommit is called after each call that may have committed, while no process runs. It may be nil.
	AfterCommit func()
	committed   bool // since then

	t     *testing.T
	trace io.Writer
	now   time.Time

	live    []*Process
	started uint64
	delayed []delayedCall // in the order of their arrival

	random *rand.Rand
	last   *Process // it has made the last call
	burst  int      // how many more calls it makes before another one may

	// The present call of run ends with either of these.
	deadline time.Time
	done     func() bool
}

// delayedCall is a request that is still on its way after its sender has given up.
type delayedCall struct {
	arrives time.Time
	perform func() error
}

// New returns a scheduler that writes a line for each call to trace, which may be nil.
func New(t *testing.T, trace io.Writer) *Scheduler {
	return &Scheduler{t: t, trace: trace, now: time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)}
}

// Now returns the simulated time.
func (s *Scheduler) Now() time.Time { return s.now }

// Idle reports whether all processes have ended.
func (s *Scheduler) Idle() bool { return len(s.live) == 0 }

// Quiet reports whether, in addition, all their requests have arrived.
func (s *Scheduler) Quiet() bool { return s.Idle() && len(s.delayed) == 0 }

// Sleep lets the processes run for some time.
func (s *Scheduler) Sleep(d time.Duration) { s.run(d, func() bool { return false }) }

// Wait lets all processes run until one has ended, or is frozen or stalled. It returns false if that takes too long.
func (s *Scheduler) Wait(p *Process) bool {
	return s.run(patience, func() bool { return p.dead || p.frozen || p.stalled })
}

// Thaw lets the frozen processes continue.
func (s *Scheduler) Thaw() {
	for _, p := range s.live {
		p.frozen = false
	}
}

// Drain lets all processes end, and all requests arrive. It returns false if that takes too long.
func (s *Scheduler) Drain() bool {
	return s.run(patience, func() bool {
		s.Thaw()
		return s.Quiet()
	})
}

// KillAll kills all processes.
func (s *Scheduler) KillAll() {
	for !s.Idle() {
		s.end(s.live[0], true)
	}
}

func (s *Scheduler) run(limit time.Duration, done func() bool) bool {
	for s.deadline, s.done = s.now.Add(limit), done; !done(); {
		if !s.now.Before(s.deadline) {
			return false
		}
		if len(s.delayed) > 0 && !s.delayed[0].arrives.After(s.now) {
			s.tracef("a delayed request arrives: %v", s.delayed[0].perform())
			s.delayed, s.committed = s.delayed[1:], true
		} else if p := s.choose(); p != nil {
			s.step(p)
		} else {
			s.now = s.nextEvent()
		}
		if s.committed && s.AfterCommit != nil {
			s.AfterCommit()
		}
		s.committed = false
	}
	return true
}

// choose returns a process that is ready, or nil. Races need both single steps and long leads, so the bursts vary.
func (s *Scheduler) choose() *Process {
	if s.burst--; s.burst > 0 && s.last.ready() {
		return s.last
	}
	ready := slices.DeleteFunc(slices.Clone(s.live), func(p *Process) bool { return !p.ready() })
	if len(ready) == 0 {
		return nil
	}
	s.last, s.burst = ready[s.random.IntN(len(ready))], 1+s.random.IntN(1<<s.random.IntN(8))
	return s.last
}

// nextEvent returns when a process becomes ready or a request arrives, unless the deadline is earlier.
func (s *Scheduler) nextEvent() time.Time {
	times := []time.Time{s.deadline}
	for _, p := range s.live {
		if !p.frozen {
			times = append(times, p.parkedAt)
		}
	}
	for _, c := range s.delayed {
		times = append(times, c.arrives)
	}
	return slices.MinFunc(times, time.Time.Compare)
}

// step lets a process make one call, or end.
func (s *Scheduler) step(p *Process) {
	if p.returned {
		s.end(p, false)
		return
	}
	s.now = s.now.Add(callTime)
	if p.resume(); p.doomed {
		s.end(p, true)
	}
}

// extendStep gives the running process its next call if run would do so anyway. That saves two switches of goroutines.
func (s *Scheduler) extendStep(p *Process) bool {
	inBurst := s.burst > 1 && p.ready() && !p.returned && !p.doomed && !s.committed
	if !inBurst || len(s.delayed) > 0 || !s.now.Before(s.deadline) || s.done() {
		return false
	}
	s.burst--
	s.now = s.now.Add(callTime)
	p.entropy.next(p.number)
	return true
}

func (s *Scheduler) end(p *Process, killed bool) {
	p.dead = true
	p.resume()
	s.live = slices.DeleteFunc(s.live, func(other *Process) bool { return other == p })
	p.program.Ended(killed)
}

func (s *Scheduler) tracef(format string, args ...any) {
	if s.trace != nil {
		fmt.Fprintf(s.trace, "\t%s %s\n", s.now.Format("04:05.000"), fmt.Sprintf(format, args...))
	}
}
