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
	slots          // tasks that were ready, and did not begin
	store          // an outage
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

// costs divides the job's time among the causes, so no moment counts twice:
//
//   - A moment in an outage belongs to the store.
//   - Otherwise the running attempts share it equally.
//   - If none runs, and the next one is a repetition or the last one has failed or was lost, it belongs to that cause.
//   - If tasks are queued, and at most half as many attempts run as their stage has had at once, the missing share belongs to slots. That
//     must last for a while, because there is always a moment between two attempts.
func (a *analysis) costs(outages []*outage) (cost [causes]float64) {
	var now [causes]int
	var at, shortSince, short float64
	last := useful
	for _, e := range a.edges(outages) {
		span, running := e.at-at, now[useful]+now[undone]+now[repeated]+now[lost]+now[failed]
		starved := false
		switch {
		case now[store] > 0:
		case running == 0 && !a.complete():
		case running == 0 && e.cause == repeated:
			cost[lost] += span
		case running == 0 && (last == lost || last == failed):
			cost[last] += span
		default:
			width := running
			if starved = now[slots] > 0 && 2*running <= now[slots] && now[repeated] == 0; starved {
				width = now[slots]
				short += span * float64(width-running) / float64(width)
			}
			for c := range slots {
				cost[c] += span * float64(now[c]) / float64(max(width, 1))
			}
		}
		if !starved && span > 0 {
			shortSince, short = e.at, 0
		} else if e.at-shortSince >= noise {
			cost[slots], short = cost[slots]+short, 0
		}
		if at, now[e.cause] = e.at, now[e.cause]+e.by; e.by < 0 && e.cause < slots {
			last = e.cause
		}
	}
	return cost
}

// complete reports whether all attempts are known.
func (a *analysis) complete() bool { return a.job != nil && !a.partial }

// edges returns the beginnings and ends of all attempts, queues and outages, in order.
func (a *analysis) edges(outages []*outage) []edge {
	edges := make([]edge, 0, 2*min(a.attempts, maxAttempts)+1024)
	add := func(from, to float64, c cause, n int) {
		if from < to {
			edges = append(edges, edge{from, c, n}, edge{to, c, -n})
		}
	}
	for _, o := range outages {
		add(o.from, o.to, store, 1)
	}
	type demand struct {
		queue
		width int
	}
	var demands []demand
	for _, f := range a.stages {
		for _, t := range f.all {
			add(t.start, t.end(), t.cause(), 1)
		}
		width := max(atOnce(f.all, func(t *attempt) float64 { return t.start }), 1)
		for _, q := range a.queues(f) {
			demands = append(demands, demand{q, width})
		}
	}
	// Stages that are queued together compete for the same slots, so only the one that leaves the queue first counts.
	slices.SortFunc(demands, func(x, y demand) int { return cmp.Compare(x.to, y.to) })
	covered := 0.0
	for _, d := range demands {
		add(max(d.from, covered), d.to, slots, d.width)
		covered = d.to
	}
	slices.SortFunc(edges, func(x, y edge) int { return cmp.Compare(x.at, y.at) })
	return edges
}

// queues returns the times in which tasks of a stage provably waited for slots.
func (a *analysis) queues(f *figures) []queue {
	if !a.complete() || len(f.queues) == 0 || len(f.all) > 0 && f.all[0].worker == "" { // one process has its slots to itself
		return nil
	}
	all := slices.Clone(f.queues)
	last, begun := &all[len(all)-1], len(f.tasks)
	for _, t := range f.all[len(f.attempts):] {
		if f.tasks[t.task] == nil {
			last.to, begun = max(last.to, t.start), begun+1
		}
	}
	// The end of a job lists only some of its attempts, so a task without one may have begun.
	if begun < f.plan.Tasks && (a.end == nil || begun == 0) {
		last.to = a.total
	}
	for _, n := range a.notes {
		if !strings.Contains(n.Text, " leads, in term ") {
			continue
		}
		// No attempt begins during an election, and the journal does not say when that began.
		for i, q := range all {
			if at := float64(n.At); q.from < at && at <= q.to {
				all[i].from = at
			}
		}
	}
	return all
}
