// Package schedule decides which attempts run where. It is pure: jobs, workers and the time go in, orders come out, and the caller sends
// them. A Scheduler remembers what it was told and what it decided, so the cost of a decision depends on what has changed and what is started,
// not on the size of the cluster. Decisions do not depend on the order in which workers and their attempts were reported. This package is not an API.
package schedule

import (
	"time"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// Worker is what a worker has reported about itself.
type Worker struct {
	ID      string
	Slots   int               // attempts that it may run at once
	Running []state.AttemptID // ordered and not known to have ended; each fills a slot, unless it makes calls
	NoExtra bool              // it gets no attempts beyond its slots
	Kind
	// Universal says that it runs any task, as the only worker of a single process must. One that asks for too much memory runs alone.
	Universal bool
}

// Args holds the time and the other arguments of a decision.
type Args struct {
	Now  time.Time
	Term uint64 // of the master that decides
	Next uint64 // the number of the next attempt: larger than any other of this term
	// Excluded holds, by job, the workers that must not get its tasks.
	Excluded map[string]map[string]bool
	// Quotas holds the weights and the limits of slots, by user. A missing user has weight 1 and no limit.
	Quotas map[string]state.Quota
}

// Start orders an attempt.
type Start struct {
	Worker  string
	Attempt state.AttemptID
	Task    plan.Task
	Slow    string // the worker whose attempt at this task is slow; empty if there is none
	Extra   bool   // the worker has no free slot, but the job or its user is below the fair share
	// MemoryBytes is what the worker sets aside for the task, besides the share of its job.
	MemoryBytes int64
}

// Stop orders the end of an attempt that can't win any more, or that has waited too long for a slot.
type Stop struct {
	Worker  string
	Attempt state.AttemptID
	Cause   error // of class fault.Fenced
	// Recalled says that it has waited too long. The state has not fenced it, and its task starts again after End.
	Recalled bool
}

// Decision says what must happen now.
type Decision struct {
	Starts []Start // numbered from Args.Next
	Stops  []Stop  // each attempt once, unless its worker is Put again
	// Wake is when a waiting task may be tried again. Decide again by then, or earlier if a job or a worker changes. It
	// is zero if no waiting task could be started then.
	Wake time.Time
}
