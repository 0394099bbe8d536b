package call

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"fletch/internal/base/coord/ratelimit"
)

// sharedCalls is what the attempts at one stage of calls share within a process. All methods may be called from any goroutine.
//
// Each task brings its part of the concurrency as permits, which all tasks of the process use. Those of a finished task stay, so the
// others end sooner. So the limit holds for the job without any messages, unless a finished task has to run again in another process
// while this one lives.
type sharedCalls struct {
	permits chan struct{} // the free ones; never closed
	owed    atomic.Int64  // permits that were in use when they were removed
	// begun counts the different requests that were called for or reused, and failed those of them that have failed for good.
	begun, failed atomic.Int64
	unsaved       atomic.Int64 // calls that have begun, and have neither failed nor given their results to a saver
	marked        atomic.Bool  // a task has marked the input as answered

	retryLogged, pauseLogged logThrottle

	mu struct {
		sync.Mutex
		brought map[int]int // by task: its attempts here that are running or have finished
		lines   map[ratelimit.Bucket]*callLine
	}
}

// logThrottle lets one line of a kind into the log each minute.
type logThrottle struct{ last atomic.Int64 } // in Unix seconds

func (l *logThrottle) due() bool {
	now, last := time.Now().Unix(), l.last.Load()
	return now-last >= 60 && l.last.CompareAndSwap(last, now)
}

// callLine is what the calls share that pause together: those of one key, or all.
type callLine struct {
	bucket   ratelimit.Bucket
	users    atomic.Int64  // changes under sharedCalls.mu
	turns    chan struct{} // has an element for each call that has a turn; nil if the limits have no key; never closed
	refusals refusals
	refused  atomic.Pointer[error] // set once the service has refused a key for too long, whose other calls then fail too
}

// join returns the line of a bucket for one more call, which calls leave when it has ended.
func (s *sharedCalls) join(bucket ratelimit.Bucket, turns int) *callLine {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.mu.lines[bucket]
	if l == nil {
		if l = (&callLine{bucket: bucket}); turns > 0 {
			l.turns = make(chan struct{}, turns)
		}
		s.mu.lines[bucket] = l
	}
	l.users.Add(1)
	return l
}

func (s *sharedCalls) leave(l *callLine) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.users.Add(-1) == 0 && l.refused.Load() == nil {
		delete(s.mu.lines, l.bucket)
	}
}

// addPermits adds a task's n of all permits, unless they are here from an earlier attempt, which may still be ending. It comes before all
// other methods.
func (s *sharedCalls) addPermits(task, n, all int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.permits == nil {
		s.permits, s.mu.brought, s.mu.lines = make(chan struct{}, all), map[int]int{}, map[ratelimit.Bucket]*callLine{}
	}
	if s.mu.brought[task]++; s.mu.brought[task] > 1 {
		return
	}
	for range n {
		s.release()
	}
}

// removePermits undoes addPermits for an attempt that has not finished.
func (s *sharedCalls) removePermits(task, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.brought[task]--; s.mu.brought[task] > 0 {
		return
	}
	for range n {
		select {
		case <-s.permits:
		default:
			s.owed.Add(1)
		}
	}
}

// acquire waits for a permit. Waiting goroutines get them in the order of their arrival.
func (s *sharedCalls) acquire(ctx context.Context) error {
	select {
	case <-s.permits:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (s *sharedCalls) release() {
	for owed := s.owed.Load(); owed > 0; owed = s.owed.Load() {
		if s.owed.CompareAndSwap(owed, owed-1) {
			return
		}
	}
	s.permits <- struct{}{} // it has room for all permits
}
