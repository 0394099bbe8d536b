package advice

import (
	"cmp"
	"slices"
	"strings"

	"fletch/master/journal"
)

// A cause is what a part of the job's time went to.
type cause int

const (
	useful   cause = iota
	undone         // attempts whose output was lost later
	repeated       // attempts that replace those
	lost           // attempts that ended with their worker, or for lack of their input
	failed         // other failed attempts
	stalled        // an outage, or a time without workers
	causes
)

func (a *attempt) cause() cause {
	switch {
	case a.outcome == journal.Lost || a.lostInput:
		return lost
	case a.outcome == journal.Failed:
		return failed
	case a.repeats:
		return repeated
	case a.undone:
		return undone
	}
	return useful
}

// edge is a moment at which the number of things with a cause changes.
type edge struct {
	at    float64
	cause cause
	by    int
}

// costs divides the job's time among the causes. A moment in which it is stalled has advice of its own. Otherwise the running attempts
// share it equally. If none runs, it belongs to the loss or the failure that has left the job idle, if there is one.
func (a *analysis) costs(outages []*downtime) (cost [causes]float64) {
	var now [causes]int
	at, last := 0.0, useful
	for _, e := range a.edges(outages) {
		span, running := e.at-at, now[useful]+now[undone]+now[repeated]+now[lost]+now[failed]
		switch {
		case now[stalled] > 0:
		case running > 0:
			for c, n := range now {
				cost[c] += span * float64(n) / float64(running)
			}
		case a.partial || a.job == nil: // attempts may be missing
		case e.cause == repeated:
			cost[lost] += span
		case last == lost || last == failed:
			cost[last] += span
		}
		if at, now[e.cause] = e.at, now[e.cause]+e.by; e.by < 0 {
			last = e.cause
		}
	}
	return cost
}

// edges returns the beginnings and ends of all attempts and stalls, in order. It returns none if all attempts were useful.
func (a *analysis) edges(outages []*downtime) (edges []edge) {
	if wasted, _ := a.find(func(t *attempt) bool { return t.cause() != useful }); len(wasted) == 0 {
		return nil
	}
	for _, o := range outages {
		edges = append(edges, edge{o.from, stalled, 1}, edge{o.to, stalled, -1})
	}
	for _, n := range a.notes {
		if waited, reason := slotWaitOf(n); strings.HasPrefix(reason, noWorker) {
			edges = append(edges, edge{float64(n.At) - waited, stalled, 1}, edge{float64(n.At), stalled, -1})
		}
	}
	for _, f := range a.stages {
		for _, t := range f.all {
			edges = append(edges, edge{t.start, t.cause(), 1}, edge{t.end(), t.cause(), -1})
		}
	}
	slices.SortFunc(edges, func(x, y edge) int { return cmp.Compare(x.at, y.at) })
	return edges
}
