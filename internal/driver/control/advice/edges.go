package advice

import (
	"cmp"
	"slices"

	"fletch/internal/driver/control/journal"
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
	first            attempt // the first to begin, if possible among those whose wait was measured
	waiting, running int
}

// executorsOf returns the executors by worker. One that has finished no attempt is assumed to start as slowly as the slowest other one.
func executorsOf(stages []*figures) map[string]*executor {
	all, slowest := map[string]*executor{}, 0.0
	for _, f := range stages {
		for _, t := range f.all {
			if x := all[t.worker]; x == nil {
				all[t.worker] = &executor{first: *t}
			} else if measured := x.first.wait > 0; t.wait > 0 && !measured || (t.wait > 0) == measured && t.began() < x.first.began() {
				x.first = *t
			}
		}
	}
	for _, x := range all {
		slowest = max(slowest, x.first.wait)
	}
	for _, x := range all {
		x.first.wait = cmp.Or(x.first.wait, slowest)
	}
	return all
}

// began estimates when an attempt began to run. Only the wait of a finished one is measured.
func (a *analysis) began(t *attempt) float64 {
	if first := &a.executors[t.worker].first; t.wait == 0 && t.outcome != journal.Failed && t.start >= first.start {
		return min(max(t.start, first.began()), t.end())
	}
	return t.began()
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
	for _, f := range a.stages {
		for _, t := range f.all {
			x, began, wait := a.executors[t.worker], a.began(t), between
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
