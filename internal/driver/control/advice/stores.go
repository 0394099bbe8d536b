package advice

import (
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/diag/outage"
	"fletch/internal/driver/control/journal"
	"fletch/master/state"
	"fletch/report"
)

// downtime is a time in which the job has waited for a store.
type downtime struct {
	store, answer string
	from, to      float64
}

// outages pairs the beginnings and ends of outages.
func (a *analysis) outages() (all []*downtime) {
	open := map[string]*downtime{}
	for _, n := range a.incidents {
		switch o := open[n.Store]; {
		case n.Kind == state.StoreDown && o == nil: // a new leader says it again
			open[n.Store] = &downtime{n.Store, n.Detail, max(n.at-float64(outage.Threshold.Microseconds()), 0), n.at}
			all = append(all, open[n.Store])
		case n.Kind == state.StoreUp && o != nil:
			o.from, o.to = max(min(o.from, n.at-float64(n.Micros)), 0), n.at
			delete(open, n.Store)
		}
	}
	for store, o := range open {
		if a.job == nil || !strings.Contains(a.job.Waits, store) { // its end may have been lost with a leader or a worker
			o.to = a.nextSuccess(o.to)
		} else {
			o.to = a.total
		}
	}
	return all
}

// nextSuccess returns when the first attempt succeeded after a time, or else the job's time.
func (a *analysis) nextSuccess(after float64) float64 {
	next := a.total
	for _, f := range a.stages {
		for _, t := range f.attempts {
			if t.outcome == journal.OK && t.end() > after {
				next = min(next, t.end())
			}
		}
	}
	return next
}

// stores names the stores that the job has waited for.
func (a *analysis) stores(outages []*downtime) (list []*report.Advice) {
	waited, answers := map[string]float64{}, map[string]string{}
	for _, o := range outages {
		waited[o.store] += o.to - o.from
		answers[o.store] = o.answer
	}
	for _, store := range slices.Sorted(maps.Keys(waited)) {
		if cost := waited[store]; a.notable(cost) {
			list = append(list, say("store", report.WholeJob, cost, "Waiting for store %s cost %s. Its answer was “%s”. "+
				"Check the store's health and request limits, and the network to it.", store, a.part(cost), answers[store]))
		}
	}
	return list
}
