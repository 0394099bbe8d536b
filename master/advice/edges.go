package advice

import (
	"cmp"
	"slices"

	"fletch/master/journal"
)

// edge is a moment at which the number of things with a cause changes.
type edge struct {
	at      float64
	on      *executor // nil unless it is an attempt's edge
	cause   cause
	by      int8
	repeats bool // as in the attempt
}

// executor is the job's process on one worker.
type executor struct {
	first            *attempt // the first to begin, if possible among those whose wait was measured
	waiting, running int
}

// count applies an edge to the numbers of things. Attempts that wait beside a running one wait for its core or memory, which is no loss.
func (e edge) count(now *[causes]int) {
	x, by := e.on, int(e.by)
	if x == nil || e.cause == between {
		now[e.cause] += by
		return
	}
	if x.running == 0 {
		now[loading] -= x.waiting
	}
	if e.cause == loading {
		x.waiting += by
	} else {
		x.running, now[e.cause] = x.running+by, now[e.cause]+by
	}
	if x.running == 0 {
		now[loading] += x.waiting
	}
}

// edges returns the edges of all attempts and outages, the plans of stages, and the job's end, in order.
func (a *analysis) edges(outages []*downtime) []edge {
	edges := make([]edge, 0, 4*a.attempts+int64(len(a.plans))+1)
	for _, at := range a.plans {
		edges = append(edges, edge{at: at, cause: between})
	}
	for _, o := range outages {
		edges = append(edges, edge{at: o.from, cause: stalled, by: 1}, edge{at: o.to, cause: stalled, by: -1})
	}
	executors := map[string]*executor{}
	for _, f := range a.stages {
		for _, t := range f.all {
			if x := executors[t.worker]; x == nil {
				executors[t.worker] = &executor{first: t}
			} else if t.wait > 0 && (x.first.wait == 0 || t.began() < x.first.began()) {
				x.first = t
			}
		}
	}
	for _, f := range a.stages {
		for _, t := range f.all {
			x, began, wait := executors[t.worker], t.began(), between
			if t.wait == 0 && t.outcome != journal.Failed && t.start >= x.first.start { // only the wait of a finished attempt is measured
				began = min(max(began, x.first.began()), t.end())
			}
			if t.worker != "" && (t.start < x.first.began() || t.wait > 2*noise) { // the executor may have started again
				wait = loading
			}
			if began > t.start {
				edges = append(edges, edge{t.start, x, wait, 1, t.repeats}, edge{began, x, wait, -1, false})
			}
			edges = append(edges, edge{began, x, t.cause(), 1, t.repeats}, edge{t.end(), x, t.cause(), -1, false})
		}
	}
	slices.SortFunc(edges, func(x, y edge) int { return cmp.Compare(x.at, y.at) })
	return append(edges, edge{at: a.total, cause: publishing})
}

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
