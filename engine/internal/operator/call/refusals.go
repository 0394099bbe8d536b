package call

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"fletch/internal/base/coord/ratelimit"
)

const (
	// fewCalls is up to how many remaining calls are too few to show that a service refuses everybody.
	fewCalls = 16
	// persistent is the number of refusals from which a call makes room for untried ones, which show whether the service still works.
	persistent = 3
	// The least time for which an isolated call is retried after all others have ended. It outlasts a quota per minute, of which the
	// others may have left too little for a large request.
	minPatience, minPatienceIfThrottled = 65 * time.Second, 2 * time.Minute
)

// refusals tells a service that throttles all calls of a line from one that always refuses certain requests, such as those that are too
// large. Both ask for a pause, so the only evidence is what happens to the other calls. It is safe for concurrent use.
//
// A call gets a strike for its first refusal, and for each later one if another call has succeeded in between. Throttling causes strikes too,
// so a call is isolated only once it has twice as many as any call that has succeeded in the end. An isolated call pauses no others. It fails
// only after the others have ended, because a large request may need a quota that they keep using.
//
// In a rerun, the calls that would have been the evidence have saved results. So a call is isolated at once if refusals have failed it before.
type refusals struct {
	inFlight atomic.Int64

	mu struct {
		sync.Mutex
		successes     int64
		refused       int64     // calls that were refused at least once
		waiting       int       // those of them that have not ended
		isolated      int       // calls that are isolated now
		silentSince   time.Time // since when all attempts were refused; zero if the latest one was not
		mostOvertaken int64     // of any isolated call
		// The worst throttling that has ended in a success.
		mostStrikes    int
		longestSilence time.Duration
	}
}

// refusedCall is the record of one call's refusals. Its goroutine owns it.
type refusedCall struct {
	count, strikes int
	first          time.Time
	asked          time.Duration // the sum of the pauses
	isolated       bool
	known          bool // refusals have failed it in an earlier run

	// The line's counts at the first refusal. Calls in flight count as successes, because they began too early to be evidence.
	successesBefore, refusedBefore int64
	overtaken                      int64 // by how many successes, at the latest refusal
	inSilence                      int   // refusals since overtaken has last risen
}

// refusal is a service's request for a pause, with the state of the task that got it.
type refusal struct {
	now   time.Time
	pause time.Duration
	calls int // of the line that have not ended
	// drained says that the task has started all its calls, and stalled that it can't start one for this or another reason.
	drained, stalled bool
}

// verdict is what follows from a refusal.
type verdict int

const (
	pauseAll  verdict = iota // all calls of the line wait
	waitAlone                // only the refused call waits
	failAlone                // the service refuses this request
	failLate                 // the request has waited for too long in all
	failAll                  // the service refuses all calls for too long
)

// judge records that a call was refused, and decides what follows.
func (r *refusals) judge(c *refusedCall, f refusal) verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.silentSince.IsZero() {
		r.mu.silentSince = f.now
	}
	r.countLocked(c, f.now)
	c.asked += min(f.pause, 2*ratelimit.MaxPause)
	silence := f.now.Sub(r.mu.silentSince)
	tooLong := f.pause > ratelimit.MaxPause-silence
	// The last calls of a process may all be bad requests, with no others left to show it. They must not hold up other processes and jobs.
	last := f.drained && f.calls-r.mu.isolated <= fewCalls
	switch {
	case c.isolated && (tooLong || f.stalled && silence >= r.patienceLocked(c) && c.inSilence > persistent+4*r.mu.mostStrikes):
		return failAlone
	case tooLong && (!last || f.pause > ratelimit.MaxPause):
		return failAll
	case tooLong || c.asked > ratelimit.MaxPause:
		return failLate
	case c.isolated || last && c.count > persistent:
		return waitAlone
	}
	return pauseAll
}

func (r *refusals) countLocked(c *refusedCall, now time.Time) {
	if c.count++; c.count == 1 {
		r.mu.refused++
		r.mu.waiting++
		c.first, c.strikes, c.successesBefore, c.refusedBefore = now, 1, r.mu.successes+r.inFlight.Load(), r.mu.refused
	}
	if overtaken := r.mu.successes - c.successesBefore; overtaken > c.overtaken {
		c.strikes, c.overtaken, c.inSilence = c.strikes+1, overtaken, 0
	}
	c.inSilence++
	enough := 2 + 2*r.mu.mostStrikes
	if 8*(r.mu.refused-c.refusedBefore) > c.overtaken { // so many others are refused that throttling may just have begun
		enough += 2
	}
	if r.isolateLocked(c, c.strikes >= enough || c.known); c.isolated {
		r.mu.mostOvertaken = max(r.mu.mostOvertaken, c.overtaken)
	}
}

func (r *refusals) isolateLocked(c *refusedCall, isolated bool) {
	if c.isolated {
		r.mu.isolated--
	}
	if c.isolated = isolated; isolated {
		r.mu.isolated++
	}
}

// patienceLocked returns for how long an isolated call is retried while no other call ends. The more calls have overtaken it, the sooner it is
// clear that the request is at fault. If the service has never throttled, the evidence against one request counts for all.
func (r *refusals) patienceLocked(c *refusedCall) time.Duration {
	least, overtaken := minPatience, r.mu.mostOvertaken
	if r.mu.mostStrikes > 0 {
		least, overtaken = minPatienceIfThrottled, c.overtaken
	}
	if n := time.Duration(1 + overtaken); !c.known {
		least = max(least, ratelimit.MaxPause/n/n)
	}
	return max(least, 4*r.mu.longestSilence)
}

// outlook returns how many calls are being refused, and about when c fails if the service answers no call until then.
func (r *refusals) outlook(c *refusedCall, now time.Time) (refused int, failsIn time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	patience := ratelimit.MaxPause
	if c.isolated {
		patience = min(patience, r.patienceLocked(c))
	}
	silence := now.Sub(cmp.Or(r.mu.silentSince, now))
	return r.mu.waiting, max(0, min(patience-silence, ratelimit.MaxPause-c.asked))
}

// answered records an attempt that the service has not refused.
func (r *refusals) answered(c *refusedCall, succeeded bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if succeeded {
		r.mu.successes++
		r.mu.mostStrikes = max(r.mu.mostStrikes, c.strikes)
		if !r.mu.silentSince.IsZero() {
			r.mu.longestSilence = max(r.mu.longestSilence, time.Since(r.mu.silentSince))
		}
	}
	r.mu.silentSince = time.Time{}
}

// forget is called when a call has ended.
func (r *refusals) forget(c *refusedCall) {
	if c.count > 0 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.mu.waiting--
		r.isolateLocked(c, false)
	}
}
