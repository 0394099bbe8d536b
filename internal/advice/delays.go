package advice

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"fletch/internal/units"
	"fletch/master/journal"
	"fletch/report"
)

// delays names the time that went to lost work, to retries, and to waiting for the cluster.
func (a *analysis) delays(outages []*outage) []*report.Advice {
	cost := a.costs(outages)
	// Work that is done twice delays the job once. The second time may not be over yet, or take longer on fewer workers.
	return []*report.Advice{a.lostWork(cost[lost] + max(cost[undone], cost[repeated])), a.retries(cost[failed]), a.noSlots(cost[slots]), a.lateStart(outages)}
}

// notable reports whether the cost of a fault is worth a word. The bar is lower than for other advice, because a fault is certain.
func (a *analysis) notable(cost float64) bool { return cost >= max(matters/5*a.total, noise) }

// part relates a cost to the job's time.
func (a *analysis) part(cost float64) string {
	return fmt.Sprintf("about %s of the job's %s", duration(min(cost, a.total)), duration(a.total))
}

// find returns some attempts, and the stage in which they took the most time.
func (a *analysis) find(wanted func(*attempt) bool) (found []*attempt, stage int) {
	most := 0.0
	for _, f := range a.stages {
		sum := 0.0
		for _, t := range f.attempts {
			if wanted(t) {
				found, sum = append(found, t), sum+t.time
			}
		}
		if sum > most {
			most, stage = sum, f.ID
		}
	}
	return found, stage
}

func (a *analysis) lostWork(cost float64) *report.Advice {
	found, stage := a.find(func(t *attempt) bool { return t.undone || t.outcome == journal.Lost })
	if len(found) == 0 || !a.notable(cost) {
		return nil
	}
	finished := 0
	for _, t := range found {
		if t.undone {
			finished++
		}
	}
	var what []string
	if finished > 0 {
		what = append(what, units.Plural(finished, "finished task"))
	}
	if running := len(found) - finished; running > 0 {
		what = append(what, units.Plural(running, "running task"))
	}
	return say("lost", stage, cost, "Lost work cost %s: %s%s had to run again. The job's events say why. Before a machine goes away, "+
		"drain its worker, or run it with --ephemeral, so that it hands its work over.", a.part(cost), strings.Join(what, " and "), onWorkers(found))
}

func (a *analysis) retries(cost float64) *report.Advice {
	found, stage := a.find(func(t *attempt) bool { return t.cause() == failed })
	if len(found) == 0 || !a.notable(cost) || a.end != nil && a.end.Job.State == report.Failed { // then its error says it
		return nil
	}
	return say("failures", stage, cost, "Retries cost %s: %s failed%s. A task starts over after each failure, so fix the cause. The last error was “%.200s”.",
		a.part(cost), units.Plural(len(found), "attempt"), onWorkers(found), found[len(found)-1].failure)
}

// onWorkers says where attempts ran, or nothing in one process.
func onWorkers(attempts []*attempt) string {
	seen := map[string]bool{}
	for _, t := range attempts {
		seen[t.worker] = true
	}
	switch names := slices.Sorted(maps.Keys(seen)); {
	case seen[""]:
		return ""
	case len(names) == 1:
		return " on worker " + names[0]
	case len(names) <= 3:
		return " on workers " + strings.Join(names, ", ")
	default:
		return fmt.Sprintf(" on %d workers", len(names))
	}
}

func (a *analysis) noSlots(cost float64) *report.Advice {
	if cost < max(matters*a.total, 2*noise) {
		return nil
	}
	return say("slots", report.WholeJob, cost, "Waiting for slots cost %s: tasks were ready, but other jobs had the slots, or workers were missing. "+
		"Add workers, or submit the job with a higher --priority.", a.part(cost))
}

// lateStart finds a long time before the first stage was planned. A cluster without workers can't even list the input.
func (a *analysis) lateStart(outages []*outage) *report.Advice {
	first := a.total
	for _, f := range a.stages {
		if len(f.queues) > 0 {
			first = min(first, f.queues[0].from)
		}
	}
	cost := first
	for _, o := range outages {
		cost -= max(min(o.to, first)-o.from, 0)
	}
	if a.partial || first == a.total || cost < max(2*matters*a.total, 6*noise) {
		return nil
	}
	return say("start", report.WholeJob, cost, "Starting cost %s: before its first task, the job waited for a worker or for other jobs, "+
		"or its input took that long to list. Keep a worker running, or read fewer files.", a.part(cost))
}
