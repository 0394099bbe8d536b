package exec

import (
	"sync/atomic"

	"fletch/internal/base/plan"
)

// Progress is what an attempt has done so far.
type Progress struct {
	Rows, Bytes atomic.Int64
	// FileBytes were read from files before decompression. It stays zero unless the task has a file that it must read as a whole.
	FileBytes atomic.Int64
	// Ticks grows as records, groups and values are finished. While it does not change, the same call of user code is running.
	Ticks atomic.Int64
	// Waits is set while the attempt waits for memory that others hold, or for calls, each of which has a deadline.
	Waits atomic.Bool
	Calls CallProgress

	// counters are those of the latest run that has counted, except for searches: these count the same records again.
	counters atomic.Pointer[counters]
}

// Counters returns what the user's code has counted so far, or up to its failure; nil if it has counted nothing.
func (p *Progress) Counters() map[string]int64 { return p.counters.Load().values() }

// CallProgress is a plan.CallCounts that many goroutines change.
type CallProgress struct {
	Done, Reused, Failed, Started, Retried, InFlight, LimitWaitNanos atomic.Int64
}

// Load returns the current counts.
func (p *CallProgress) Load() plan.CallCounts {
	return plan.CallCounts{
		Done: p.Done.Load(), Reused: p.Reused.Load(), Failed: p.Failed.Load(), Retried: p.Retried.Load(), InFlight: p.InFlight.Load(),
		Started: p.Started.Load(), LimitWaitNanos: p.LimitWaitNanos.Load(),
	}
}

// Alive reports progress during long work that yields no records. A task without progress counts as stuck. It may be called from
// any goroutine.
func (t *Task) Alive() { t.Progress.Ticks.Add(1) }

// Advance is MaybeYield for loops over records that existed before user code ran. Each call finishes the previous record, which is a tick.
// Records that user code emits do not count as ticks, because it may emit them endlessly.
func (t *Task) Advance() {
	t.ticks++
	t.MaybeYield()
}

// MaybeYield yields if the quantum is used up. It unwinds the run if the attempt has been cancelled. Loops over records call it for
// each record.
func (t *Task) MaybeYield() {
	if t.Coroutine.ShouldYield() {
		t.yield() // a separate function, so that MaybeYield can be inlined
	}
}

//go:noinline
func (t *Task) yield() {
	t.PublishTicks()
	t.AbortOn(t.failureElsewhere())
	t.AbortOn(t.Coroutine.Yield())
}

// PublishTicks adds to Progress.Ticks, because storing would undo the calls of Alive.
func (t *Task) PublishTicks() {
	if t.emitting > 0 {
		return
	}
	t.Progress.Ticks.Add(t.ticks - t.published)
	t.published = t.ticks
}

// emitted follows a vector that a running function has passed on. It returns to the ticks before that vector: see Advance.
func (t *Task) emitted(ticks int64) {
	t.emitting--
	t.ticks = ticks
}
