package advice

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"fletch/internal/units"
	"fletch/master/journal"
	"fletch/report"
)

// delays names the time that went to lost work, to retries, and to waiting for the cluster.
func (a *analysis) delays(outages []*downtime) []*report.Advice {
	cost := a.costs(outages)
	// Work that is done twice delays the job once. The second time may not be over yet, or take longer on fewer workers.
	return []*report.Advice{a.lostWork(cost[lost] + max(cost[undone], cost[repeated])), a.retries(cost[failed]), a.noSlots(), a.lateStart(outages)}
}

// notable reports whether the cost of a fault is worth a word. The bar is lower than for other advice, because a fault is certain.
func (a *analysis) notable(cost float64) bool { return cost >= matters/5*a.total }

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
	workers, drained := a.lostWorkers()
	for _, t := range found {
		if t.undone {
			finished++
		} else {
			workers[t.worker] = true
		}
	}
	var what []string
	if finished > 0 {
		what = append(what, units.Plural(finished, "finished task"))
	}
	if running := len(found) - finished; running > 0 {
		what = append(what, units.Plural(running, "running task"))
	}
	remedy := " Before a machine goes away, drain its worker, or run it with --ephemeral, so that it hands its work over."
	if found[0].worker == "" {
		remedy = ""
	} else if drained {
		remedy = " Give workers more time to leave (--leave-within, or node drain --for), and keep others running that can take their blocks."
	}
	return say("lost", stage, cost, "Lost work cost %s: %s had to run again%s. The job's events say why.%s",
		a.part(cost), strings.Join(what, " and "), workerNames("after the loss of", workers), remedy)
}

// lossEvent matches the events about work that was lost with a worker.
var lossEvent = regexp.MustCompile(`(?: runs? again:| to round \d+:| ended with) worker ([^ ,]+)(?:, which)? (?:was lost|has started again)`)

// lostWorkers returns the workers with which work was lost, and whether all of them had notice. An output may have moved since its attempt,
// so only the events know which worker has lost it.
func (a *analysis) lostWorkers() (workers map[string]bool, drained bool) {
	workers, drained = map[string]bool{}, true
	for _, n := range a.notes {
		if match := lossEvent.FindStringSubmatch(n.Text); match != nil {
			workers[match[1]] = true
			drained = drained && strings.Contains(n.Text, "was lost: it has left")
		}
	}
	return workers, drained && len(workers) > 0
}

func (a *analysis) retries(cost float64) *report.Advice {
	found, stage := a.find(func(t *attempt) bool { return t.cause() == failed })
	if len(found) == 0 || !a.notable(cost) || a.end != nil && a.end.Job.State == report.Failed { // then its error says it
		return nil
	}
	workers := map[string]bool{}
	for _, t := range found {
		workers[t.worker] = true
	}
	last := slices.MaxFunc(found, func(x, y *attempt) int { return cmp.Compare(x.end(), y.end()) })
	return say("failures", stage, cost, "Retries cost %s: %s failed%s. A task starts over after each failure, so fix the cause. The last error was “%.200s”.",
		a.part(cost), units.Plural(len(found), "attempt"), workerNames("on", workers), last.failure)
}

// workerNames names some workers after a preposition. It returns "" if there are none, as in one process.
func workerNames(preposition string, workers map[string]bool) string {
	switch names := slices.Sorted(maps.Keys(workers)); {
	case len(names) == 0 || workers[""]:
		return ""
	case len(names) == 1:
		return fmt.Sprintf(" %s worker %s", preposition, names[0])
	case len(names) <= 3:
		return fmt.Sprintf(" %s workers %s", preposition, strings.Join(names, ", "))
	default:
		return fmt.Sprintf(" %s %d workers", preposition, len(names))
	}
}

// noWorker begins the reason for a wait in which the cluster had no slots at all.
const noWorker = "no worker"

// slotWaitOf reads an event about a wait for slots. It returns zero for other events.
func slotWaitOf(n *journal.Note) (waited float64, reason string) {
	text, reason, _ := strings.Cut(strings.TrimPrefix(n.Text, "waited "), " for slots: ")
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, ""
	}
	return float64(d.Microseconds()), reason
}

// slotWait adds up the leader's events about slots, and returns the reason for the longest wait.
func (a *analysis) slotWait() (cost float64, why string) {
	longest := 0.0
	for _, n := range a.notes {
		waited, reason := slotWaitOf(n)
		if cost += waited; waited > longest {
			longest, why = waited, reason
		}
	}
	return cost, why
}

func (a *analysis) noSlots() *report.Advice {
	cost, why := a.slotWait()
	if cost < matters*a.total {
		return nil
	}
	remedy := "Add workers, or submit the job with a higher --priority"
	if strings.HasPrefix(why, noWorker) {
		remedy = "Keep a worker running, or start workers sooner"
	}
	return say("slots", report.WholeJob, cost, "Waiting for slots cost %s: %s. %s.", a.part(cost), why, remedy)
}

// lateStart finds a long time before the first stage was planned that no wait explains.
func (a *analysis) lateStart(outages []*downtime) *report.Advice {
	waited, _ := a.slotWait()
	for _, o := range outages {
		waited += max(min(o.to, a.started)-o.from, 0)
	}
	cost := a.started - waited
	if a.partial || cost < max(2*matters*a.total, 10*noise) {
		return nil
	}
	return say("start", report.WholeJob, cost, "Starting cost %s: it took that long to find a worker, list the input and prepare the outputs. "+
		"If the input has many files, name fewer directories, or store it in larger files.", a.part(cost))
}
