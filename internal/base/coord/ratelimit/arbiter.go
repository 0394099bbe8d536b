package ratelimit

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Arbiter decides when calls start, by the generic cell rate algorithm without bursts: a call starts at the latest time of its buckets, and
// the time of each becomes that start plus its cost. All buckets of a call are taken together, because waiting for a second one would break
// the spacing of the first. A request is granted only shortly before its start, so one that is withdrawn until then costs nothing.
// An Arbiter is not safe for concurrent use.
type Arbiter struct {
	began    time.Time
	succeeds bool          // another Arbiter may have granted calls until it began
	now      time.Duration // its age
	arrivals uint64

	buckets  buckets
	requests map[Source]map[uint64]*request // those that wait, by ID; no map is empty
	delayed  ordered[request]               // those that wait for a time, not for a bucket

	// What the next Advance returns.
	granted map[Source][]Grant // the delays are from began
	paused  Pauses
}

// Source is the process that a request came from.
type Source struct{ Worker, Job string }

// request waits in the queue of the bucket that blocks it, or in Arbiter.delayed.
type request struct {
	entry[request] // the rank is the order of arrival
	Request

	source   Source
	blocked  time.Duration // how far beyond the horizon its start was when it was last queued
	reserved bool          // its buckets are charged, and it starts at the time of its entry
}

const (
	// stride is the step in which the horizon advances, so that the grants of a busy bucket share messages.
	stride = LookAhead / 4
	// roomInterval is how often a request looks whether there is room for its buckets.
	roomInterval = time.Second
)

// NewArbiter returns an Arbiter. If it succeeds another one, it assumes that each bucket has just been charged.
func NewArbiter(now time.Time, succeeds bool) *Arbiter {
	return &Arbiter{
		began: now, succeeds: succeeds, buckets: buckets{all: map[Bucket]*bucket{}, sizes: map[string]int{}},
		requests: map[Source]map[uint64]*request{}, granted: map[Source][]Grant{},
	}
}

// Receive handles a message, and keeps its charges. It ignores what no Gate would send. Advance returns the answers.
func (a *Arbiter) Receive(now time.Time, from Source, m Requests) {
	a.now = max(a.now, now.Sub(a.began))
	for _, id := range m.Withdrawn {
		if r := a.requests[from][id]; r != nil {
			a.forget(r)
		}
	}
	for _, p := range m.Pauses {
		a.pause(from.Job, p)
	}
	a.advance() // so that no new request overtakes one that is due
	for _, c := range m.Calls {
		// After Resend, a Gate's requests may be here twice: once granted, and once waiting.
		if waiting := a.requests[from]; waiting[c.ID] != nil || len(waiting) >= 2*MaxRequests || len(c.Charges) > MaxCharges {
			continue
		}
		if a.requests[from] == nil {
			a.requests[from] = map[uint64]*request{}
		}
		a.arrivals++
		r := &request{Request: c, source: from}
		r.value, r.rank, a.requests[from][c.ID] = r, a.arrivals, r
		a.place(r)
	}
}

// Withdraw drops the waiting requests of the sources that match.
func (a *Arbiter) Withdraw(matches func(Source) bool) {
	for source, waiting := range a.requests {
		if matches(source) {
			for _, r := range waiting {
				a.forget(r)
			}
		}
	}
}

func (a *Arbiter) forget(r *request) {
	r.remove()
	if delete(a.requests[r.source], r.ID); len(a.requests[r.source]) == 0 {
		delete(a.requests, r.source)
	}
}

// pause starts or extends a pause. Without room for it, only the process that has asked for it obeys it.
func (a *Arbiter) pause(job string, p Pause) {
	b, until := a.buckets.all[p.Bucket], a.now+min(p.For, MaxPause)
	if p.For <= 0 || b != nil && until <= b.paused || (b == nil || b.size < pauseSize) && !a.buckets.hasRoom(job, pauseSize) {
		return
	}
	b = a.buckets.use(p.Bucket, job, pauseSize)
	b.paused = until
	a.buckets.schedule(b)
	a.paused.Add(a.began.Add(a.now), p)
}

// horizon returns the latest start that is granted now.
func (a *Arbiter) horizon() time.Duration { return a.now.Truncate(stride) + LookAhead }

// advance handles all that is due, in the order of time.
func (a *Arbiter) advance() {
	for min(a.delayed.first(), a.buckets.due.first()) <= a.horizon() {
		if a.delayed.first() <= a.buckets.due.first() {
			a.place(a.delayed[0].value)
			continue
		}
		b := a.buckets.due[0].value
		switch {
		case len(b.waiting) > 0 && max(b.free, b.paused) <= a.horizon():
			a.place(b.waiting[0].value)
		case len(b.waiting) == 0 && max(b.free, b.paused) <= a.now:
			a.buckets.drop(b)
		default:
			a.buckets.schedule(b)
		}
	}
}

// place grants a request, or puts it where it has to wait.
func (a *Arbiter) place(r *request) {
	if r.reserved {
		a.grant(r, r.at)
		return
	}
	start, blocker, missing := a.earliest(r)
	blocked := start - a.horizon()
	switch {
	case blocked > 0 && blocker == nil:
		r.move(&a.delayed, start)
	case blocked > 0 && (blocker.lastRank < r.rank || blocked > r.blocked):
		r.blocked = blocked
		r.move(&blocker.waiting, 0)
		a.buckets.schedule(blocker)
	case !a.buckets.hasRoom(r.source.Job, missing):
		r.move(&a.delayed, a.horizon()+roomInterval)
	case blocked > 0:
		// While it waited for one bucket, a younger request took another. That could go on for ever, so it takes them all now. It does
		// so at the shorter of two waits, because its other buckets are idle meanwhile.
		a.charge(r, start)
		r.reserved = true
		r.move(&a.delayed, start)
	default:
		a.charge(r, start)
		a.grant(r, start)
	}
}

// earliest returns when a request can start, the bucket that decides this, if any, and how many buckets it would add.
func (a *Arbiter) earliest(r *request) (start time.Duration, blocker *bucket, missing int) {
	start = a.now
	for _, c := range r.Charges {
		b := a.buckets.all[c.Bucket]
		if a.succeeds && c.Cost > 0 && (b == nil || b.free == 0) {
			if at := LookAhead + min(c.Cost, MaxCost); at > start {
				start, blocker = at, nil
			}
		}
		if b != nil {
			if at := b.admits(r.ID, c.Cost); at > start {
				start, blocker = at, b
			}
		} else if c.Cost > 0 {
			missing++
		}
	}
	return start, blocker, missing
}

func (a *Arbiter) charge(r *request, start time.Duration) {
	for _, c := range r.Charges {
		if c.Cost > 0 {
			b := a.buckets.use(c.Bucket, r.source.Job, 1)
			b.free = max(b.free, start+min(c.Cost, MaxCost))
			b.lastID, b.lastRank, b.lastStart = r.ID, r.rank, start
			a.buckets.schedule(b)
		}
	}
}

func (a *Arbiter) grant(r *request, start time.Duration) {
	a.forget(r)
	a.granted[r.source] = append(a.granted[r.source], Grant{r.ID, start})
}

// Advance passes the new grants of each source to send. It returns the new pauses, which are for all Gates. Call it after Receive, and at
// the time that it returns, which is zero if no request waits.
func (a *Arbiter) Advance(now time.Time, send func(Source, Grants)) (pauses []Pause, wake time.Time) {
	a.now = max(a.now, now.Sub(a.began))
	a.advance()
	if len(a.granted) > 0 {
		for _, to := range slices.SortedFunc(maps.Keys(a.granted), Source.compare) {
			calls := a.granted[to]
			for i := range calls {
				calls[i].Delay -= a.now
			}
			send(to, Grants{Clock: a.now, Calls: calls})
		}
		clear(a.granted)
	}
	pauses, a.paused = a.paused.List(now), Pauses{}
	if len(a.requests) > 0 {
		wake = a.began.Add((min(a.delayed.first(), a.buckets.due.first()) - LookAhead + stride - 1).Truncate(stride))
	}
	return pauses, wake
}

func (s Source) compare(o Source) int {
	return cmp.Or(cmp.Compare(s.Worker, o.Worker), cmp.Compare(s.Job, o.Job))
}

// Pauses returns all pauses that are not over.
func (a *Arbiter) Pauses(now time.Time) []Pause {
	var all Pauses
	for id, b := range a.buckets.all {
		all.Add(now, Pause{id, b.paused - now.Sub(a.began)})
	}
	return all.List(now)
}
