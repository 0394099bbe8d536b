package exec

import (
	"context"
	"sync"
	"sync/atomic"
)

// SharedCalls is what the attempts at one stage of calls share within a process. All methods may be called from any goroutine.
//
// Each task brings its part of the concurrency as permits, which all tasks of the process use. Those of a finished task stay, so the
// others end sooner. No permit is in two processes, so the limit holds for the job without any messages.
type SharedCalls struct {
	once    sync.Once
	permits chan struct{} // the free ones; never closed
	owed    atomic.Int64  // permits that were in use when they were removed
	// begun counts the different requests that were called for or reused, and failed those of them that have failed for good.
	begun, failed atomic.Int64
}

// addPermits adds n of the job's permits.
func (s *SharedCalls) addPermits(n, all int) {
	s.once.Do(func() { s.permits = make(chan struct{}, all) })
	for range n {
		s.release()
	}
}

func (s *SharedCalls) removePermits(n int) {
	for range n {
		select {
		case <-s.permits:
		default:
			s.owed.Add(1)
		}
	}
}

// acquire waits for a permit. Waiting goroutines get them in the order of their arrival.
func (s *SharedCalls) acquire(ctx context.Context) error {
	select {
	case <-s.permits:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (s *SharedCalls) release() {
	for owed := s.owed.Load(); owed > 0; owed = s.owed.Load() {
		if s.owed.CompareAndSwap(owed, owed-1) {
			return
		}
	}
	select {
	case s.permits <- struct{}{}:
	default: // a finished task has run again here, and brought its permits twice
	}
}
