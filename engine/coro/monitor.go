package coro

import (
	"slices"
	"time"
)

// report is what the monitor says about a coroutine whose runner it has replaced.
type report struct {
	name    string
	running time.Duration
}

// monitor raises the flags of coroutines whose quantum is spent, and replaces the runners of coroutines that don't yield. It also
// takes samples of their time. It sleeps while no coroutine runs.
func (s *Scheduler) monitor() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-s.over:
			return
		}
		sleep, reports := s.checkRunners()
		for _, r := range reports {
			if s.config.OnBlocked != nil {
				s.config.OnBlocked(r.name, r.running)
			}
		}
		timer.Reset(sleep)
	}
}

// checkRunners checks each busy runner and returns how long the monitor may sleep: until the earliest deadline, and at most for a quantum, because
// a coroutine that begins meanwhile has at least that.
func (s *Scheduler) checkRunners() (sleep time.Duration, reports []report) {
	s.mu.Lock()
	defer s.mu.Unlock()
	busy := func(r *runner) bool { return r.current != nil }
	for !slices.ContainsFunc(s.mu.runners, busy) && len(s.mu.replaced) == 0 && s.mu.phase != ended {
		s.mu.asleep = true
		s.mu.awake.Wait()
		s.mu.sampledAt = s.now()
	}
	blockedAfter := s.config.BlockedAfter
	if s.mu.phase >= draining {
		blockedAfter = min(blockedAfter, s.config.Grace/4) // so that the others have a runner on which to unwind
	}
	quantum := min(s.config.Quantum, blockedAfter)
	sleep = quantum
	now := s.now()
	s.sampleLocked(now)
	for i, r := range s.mu.runners {
		if r.current == nil {
			continue
		}
		switch running := time.Duration(now - r.start); {
		case !r.raised && running < quantum:
			sleep = min(sleep, quantum-running)
		case !r.raised:
			r.raised = true
			r.current.flag.Store(true)
		case running < blockedAfter:
			sleep = min(sleep, blockedAfter-running)
		default:
			reports = append(reports, report{name: r.current.spec.Name, running: running})
			s.mu.runners[i] = s.replaceLocked(r, now)
		}
	}
	return sleep, reports
}

// replaceLocked gives the permit of a runner whose coroutine does not yield to a new runner.
func (s *Scheduler) replaceLocked(blocked *runner, now int64) *runner {
	blocked.chargeLocked(now)
	blocked.surplus = true
	s.mu.replaced = append(s.mu.replaced, blocked)
	r := &runner{scheduler: s}
	s.wg.Go(r.run)
	return r
}
