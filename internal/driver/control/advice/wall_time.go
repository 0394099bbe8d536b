package advice

import (
	"math"
	"slices"

	"fletch/report"
)

// A cause is what a part of the job's time went to.
type cause uint8

const (
	admission cause = iota + 1
	noWorker
	userLimit
	noSlot   // according to the leader's events
	unplaced // tasks were ready but none was ordered, and no event says why
	stranded // a stage lacks a worker, and no event says for how long
	starting
	loading  // attempts that wait for their executor
	useful   // attempts without another cause
	undone   // attempts whose output was lost later
	repeated // attempts that replace those
	lost     // attempts that ended with their worker, or for lack of their input
	failed   // other failed attempts
	stalled  // an outage
	between
	publishing
	waiting // a wait that is not over, and so has no event yet
	unknown
	causes
)

// parts describes the causes for users. costs merges the missing ones into others.
var parts = [causes]struct{ kind, text string }{
	admission:  {"admission", "waiting for admission"},
	noWorker:   {"workers", "waiting for a worker"},
	userLimit:  {"quota", "waiting at the user's limit"},
	noSlot:     {"slots", "waiting for slots"},
	starting:   {"start", "listing and preparing"},
	loading:    {"executors", "waiting for executors"},
	useful:     {"tasks", "running tasks"},
	lost:       {"lost", "lost work"},
	failed:     {"failures", "failed attempts and pauses"},
	stalled:    {"store", "waiting for a store"},
	between:    {"between", "scheduling between stages"},
	publishing: {"publish", "publishing"},
	waiting:    {"waiting", "still waiting"},
	unknown:    {"unknown", "not recorded"},
}

// costs is a division of a job's time.
type costs [causes]float64

// move gives a cause up to some amount of the time of others, taking it from them in order.
func (c *costs) move(amount float64, to cause, from ...cause) {
	for _, f := range from {
		taken := min(amount, c[f])
		c[f], c[to], amount = c[f]-taken, c[to]+taken, amount-taken
	}
}

func (c *costs) report() (all []report.TimePart) {
	for i, cost := range c {
		if s := seconds(cost); s > 0 {
			all = append(all, report.TimePart{Kind: parts[i].kind, Text: parts[i].text, Seconds: s})
		}
	}
	return all
}

// costs divides all of the job's time among the causes. An outage counts in full. Any other moment is shared equally by the attempts that run
// or wait for an executor. If there are none, the edges around it decide.
func (a *analysis) costs(outages []*downtime) *costs {
	cost, waits, shortages := &costs{starting: a.early}, a.slotWaits(), a.shortages()
	var now [causes]int
	var gap []cause // of the latest time without attempts, from its end backwards
	var at, gapFrom, gapTo float64
	last := useful // the cause of what has ended last
	for _, e := range a.edges(outages) {
		e.at = min(max(e.at, at), a.total-a.early)
		switch span, active := e.at-at, now[loading]+now[useful]+now[undone]+now[repeated]+now[lost]+now[failed]; {
		case span == 0:
		case now[stalled] > 0:
			cost[stalled] += span
		case active > 0:
			for c := loading; c <= failed; c++ {
				cost[c] += span * float64(now[c]) / float64(active)
			}
		case now[between] > 0: // orders are on their way
			cost[between] += span
		default:
			if at > gapTo {
				gap, gapFrom = nil, at
			}
			c := a.idle(last, e, span)
			if slices.ContainsFunc(shortages, func(s shortage) bool { return s.from < e.at && e.at <= s.to }) {
				c = stranded
			}
			cost[c], gap, gapTo = cost[c]+span, slices.Insert(gap, 0, c), e.at
		}
		// An event has the sum of some waits, not their times. It explains a gap that ends with it, or else earlier gaps and too few attempts.
		for ; len(waits) > 0 && min(waits[0].at, a.total-a.early) <= e.at; waits = waits[1:] {
			w, from := waits[0], []cause{unplaced}
			if w.cause == noWorker {
				from = []cause{stranded, unplaced}
			}
			if w.at > gapFrom+2*noise && w.at < gapTo+noise {
				from = append(from, gap...)
			}
			cost.move(w.time, w.cause, append(from, between, useful)...)
		}
		if at = e.at; e.by < 0 {
			last = e.cause
		}
		e.count(&now)
	}
	// Work that is done twice delays the job once. The second time may not be over yet, or take longer on fewer workers.
	cost.move(max(cost[undone], cost[repeated]), lost, undone, repeated)
	cost.move(math.Inf(1), useful, undone, repeated)
	cost.move(math.Inf(1), noSlot, unplaced)
	cost.move(math.Inf(1), noWorker, stranded)
	return cost
}

// idle returns the cause of a span without attempts.
func (a *analysis) idle(last cause, next edge, span float64) cause {
	atEnd := next.cause == publishing
	switch {
	case a.partial || a.job == nil: // attempts may be missing
		return unknown
	case next.repeats:
		return lost
	case atEnd && a.end == nil && a.job.Waits != "":
		return waiting
	case last == lost || last == failed:
		return last
	case len(a.plans) > 0 && next.at <= a.plans[0], len(a.plans) == 0 && (a.end == nil || a.job.State == report.Succeeded):
		return starting
	case atEnd && (a.job.State == report.Succeeded || len(a.plans) > 0 && !slices.ContainsFunc(a.History.stages, (*stage).unfinished)):
		return publishing
	case atEnd && a.end != nil:
		return unknown
	case next.on == nil || next.on.first.worker == "" || span < noise:
		return between
	case next.cause == loading || next.cause == between: // a measured wait begins
		return unplaced
	}
	return unknown // the attempt may be older than it seems, if an earlier leader has ordered it
}
