package schedule

import (
	"cmp"
	"container/heap"
	"time"

	"fletch/master/state"
)

// stageQueue is the order in which the tasks of one stage are started. Invariant: every pending task before next that is not
// running is in retry or in waiting. Both may hold other tasks as well, and some twice. So each task is checked when it
// is taken out.
type stageQueue struct {
	next    int                // the first task that was not looked at yet
	retry   minHeap[taskIndex] // earlier tasks that failed, lost their output, or whose attempt has gone
	waiting minHeap[wait]      // earlier tasks that must wait after a failure

	affinity affinity
}

// take returns the next task to start, or nil.
func (l *stageQueue) take(q *queue, s *state.Stage, now time.Time) *state.Task {
	for len(l.waiting) > 0 && !mustWait(l.waiting[0].until, now) {
		heap.Push(&l.retry, taskIndex(heap.Pop(&l.waiting).(wait).index))
	}
	for {
		t := l.pop(s)
		switch {
		case t == nil:
			return nil
		case t.Committed || q.runs(t.Stage, t.Index):
		case mustWait(t.RetryAt, now):
			heap.Push(&l.waiting, wait{t.RetryAt, t.Index})
		default:
			return t
		}
	}
}

// mustWait reports whether a task has to wait until a time. If the time is further ahead than the longest pause, this clock
// is wrong, or that of the master which recorded the failure. Then the task does not wait.
func mustWait(until, now time.Time) bool {
	return until.After(now) && until.Sub(now) <= state.LongestPause
}

func (l *stageQueue) pop(s *state.Stage) *state.Task {
	if len(l.retry) > 0 {
		return s.Task(int(heap.Pop(&l.retry).(taskIndex)))
	}
	t := s.NextPending(l.next)
	if l.next = s.Len(); t != nil {
		l.next = t.Index + 1
	}
	return t
}

// wake returns when the first waiting task may be tried.
func (l *stageQueue) wake(q *queue, s *state.Stage) time.Time {
	for ; len(l.waiting) > 0; heap.Pop(&l.waiting) {
		w := l.waiting[0]
		if t := s.Task(w.index); !t.Committed && !q.runs(t.Stage, t.Index) && t.RetryAt.Equal(w.until) {
			return w.until
		}
	}
	return time.Time{}
}

// taskIndex is a task of the stage. The lowest one is retried first.
type taskIndex int

func (i taskIndex) Compare(other taskIndex) int { return cmp.Compare(i, other) }

// wait is a task that must not be tried before a time.
type wait struct {
	until time.Time
	index int
}

func (w wait) Compare(other wait) int {
	return cmp.Or(w.until.Compare(other.until), cmp.Compare(w.index, other.index))
}
