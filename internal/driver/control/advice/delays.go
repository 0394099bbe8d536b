package advice

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/text/units"
	"fletch/internal/driver/control/journal"
	"fletch/master/state"
	"fletch/report"
)

// remedies has the advice for the causes that need no details, after the words "X cost Y: ".
var remedies = [causes]string{
	admission: "other jobs had the workers' memory. Give the workers more (their --memory), so that more jobs run at a time. " + shares,
	noWorker:  "none was available that fits its tasks. Keep one running, or start workers sooner. `fletch node list` shows their labels and memory.",
	userLimit: "the jobs of its user had all the slots that they may have (see `fletch user list`). Ask an administrator to raise the limit, or run fewer jobs at a time.",
	noSlot:    "tasks were ready but had no slot, usually because other jobs used them. Add workers that fit its tasks. " + shares,
	starting: "it took that long to find a worker, list the input and begin the outputs. If the input has many files, name fewer directories, " +
		"or store it in larger files. Keep slow work out of init functions and Job.",
	loading: "before its first task, each worker fetches the job and its files, starts a process, and runs the init functions and Job. " +
		"Keep slow work out of these, ship fewer files, and check the workers' load and their network to the masters.",
	between: "no task ran while stages were planned and their tasks ordered. Use fewer shuffles or rounds, and look for a connector that plans slowly. " +
		"On a cluster, also check the masters' load and disks.",
	publishing: "it took that long to commit the outputs after the last task. Write fewer files (sink.FileSize, or fewer directories with sink.By), " +
		"and check the store or the database for load and locks.",
}

const shares = "Users share the cluster by their weights (see `fletch user list`), and --priority only orders a user's own jobs."

// delays names the large parts of the time that did not go to useful tasks.
func (a *analysis) delays(cost *costs) []*report.Advice {
	list := []*report.Advice{a.lostWork(cost[lost]), a.retries(cost[failed])}
	for c, remedy := range remedies {
		if p := parts[c]; remedy != "" && cost[c] >= max(matters*a.total, 4*noise) {
			if cause(c) < noSlot {
				p.kind = parts[noSlot].kind // scripts know all these waits by that kind
			}
			list = append(list, say(p.kind, report.WholeJob, cost[c], "%s cost %s: %s", strings.ToUpper(p.text[:1])+p.text[1:], a.part(cost[c]), remedy))
		}
	}
	return list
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
	network := ""
	for _, n := range a.incidents {
		if n.Kind == state.WorkerUnreachable {
			network = fmt.Sprintf(" Worker %s was suspended: %s.", n.Worker, n.Detail)
			delete(workers, n.Worker)
		}
	}
	remedy := " Before a machine goes away, drain its worker, or run it with --ephemeral, so that it hands its work over."
	if found[0].worker == "" || len(workers) == 0 {
		remedy = ""
	} else if drained {
		remedy = " Give workers more time to leave (--leave-within, or node drain --for), and keep others running that can take their blocks."
	}
	return say("lost", stage, cost, "Lost work cost %s: %s had to run again%s. The job's events say why.%s",
		a.part(cost), strings.Join(what, " and "), workerNames("after the loss of", workers), network+remedy)
}

// lostWorkers returns the workers with which work was lost, and whether all of them had notice. An output may have moved since its attempt,
// so only the events know which worker has lost it.
func (a *analysis) lostWorkers() (workers map[string]bool, drained bool) {
	workers, drained = map[string]bool{}, true
	for _, n := range a.incidents {
		if n.Kind == state.WorkLost || n.Kind == state.LoopRolledBack && n.Worker != "" {
			workers[n.Worker] = true
			drained = drained && n.Drained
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

// shortage lasts from the event that no worker fits a stage to the next attempt of that stage. Unlike a slotWait, it is not lost with a leader.
type shortage struct{ from, to float64 }

func (a *analysis) shortages() (all []shortage) {
	for _, n := range a.incidents {
		if n.Kind != state.WorkerNeeded || a.partial {
			continue
		}
		s := shortage{n.at, a.total}
		if i := slices.IndexFunc(a.stages, func(f *figures) bool { return f.ID == n.Stage }); i >= 0 {
			for _, t := range a.stages[i].all {
				if t.end() > s.from && t.outcome != journal.Lost || t.start > s.from {
					s.to = min(s.to, t.start)
				}
			}
		}
		all = append(all, s)
	}
	return all
}

// slotWait is an event of the leader about time that the job has lost before it.
type slotWait struct {
	at, time float64
	cause    cause
}

func (a *analysis) slotWaits() (all []slotWait) {
	for _, n := range a.incidents {
		if c, isWait := waitCauses[n.Kind]; isWait && n.Micros > 0 {
			all = append(all, slotWait{n.at, float64(n.Micros), c})
		}
	}
	return all
}

var waitCauses = map[state.IncidentKind]cause{
	state.AdmissionWait: admission,
	state.WorkerWait:    noWorker,
	state.QuotaWait:     userLimit,
	state.SlotWait:      noSlot,
}
