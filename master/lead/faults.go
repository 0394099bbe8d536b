package lead

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

const (
	// maxFaults is how many faults within faultWindow suspend a worker.
	maxFaults   = 3
	faultWindow = 10 * time.Minute
)

// faults are the latest faults of each worker. The Coordinator keeps those that certainly lie with the worker: losses, failures of its
// disk, and jobs that only others could run. A worker with too many is suspended, unless most workers would be. Each job keeps its other
// failures, and avoids a worker with too many.
type faults map[string][]time.Time

// add records a fault of something that started at began. If it started before the latest fault, it is part of that
// one, because a full disk fails everything at once. add returns whether the fault counts separately.
func (f faults) add(worker string, began, now time.Time) (counts bool) {
	list := f[worker]
	if n := len(list); n > 0 && began.Before(list[n-1]) {
		return false
	}
	f[worker] = append(list[max(0, len(list)+1-maxFaults):], now)
	return true
}

// tooMany reports whether a worker has had too many faults recently.
func (f faults) tooMany(worker string, now time.Time) bool {
	list := f[worker]
	if len(list) > 0 && now.Sub(list[len(list)-1]) > faultWindow {
		delete(f, worker)
	}
	return len(list) == maxFaults && now.Sub(list[0]) <= faultWindow
}

// countFault handles a failure that may lie with the attempt's worker.
func (l *Coordinator) countFault(now time.Time, a *attempt, why string) {
	w, j := a.worker, l.jobs[a.id.Job]
	if a.disk == api.Error_BROKEN {
		if w.fault, w.accused = why, 0; l.faults.add(w.id, a.ordered, now) {
			l.setSlots(now) // don't wait for Tick: a worker that can't start a job fails hundreds of attempts a second
		}
		return
	}
	if j == nil {
		return
	}
	if a.disk == api.Error_UNRELATED {
		j.suspects[w.id] = why
	}
	_, known := j.machineFaults[w.id]
	if j.faults.add(w.id, a.ordered, now) && j.faults.tooMany(w.id, now) && (known || 2*(len(j.machineFaults)+1) <= len(l.workers)) && l.hasSubstitute(now, j, w) {
		l.avoid(now, j, w, j, fmt.Sprintf("the job has failed there %d times, the last time: %s", maxFaults, why))
	}
}

// avoid excludes a worker from one job, unless it is already.
func (l *Coordinator) avoid(now time.Time, j *job, w *worker, cause *job, why string) {
	if l.whyExcluded(now, j, w) != "" {
		return
	}
	u, known := j.machineFaults[w.id]
	j.machineFaults[w.id], l.excluded = machineFault{why: why, since: now, retries: min(u.retries+count(known), maxDoublings), cause: cause}, nil
	if !known && len(j.machineFaults) <= maxNamed {
		l.note(j.state.ID, now, fmt.Sprintf("worker %s gets none of its tasks for a while: %s", w.id, why))
	}
}

// settleFaults ends the exclusions that an ended job has caused. If it has succeeded, each worker on which it kept failing has a fault.
func (l *Coordinator) settleFaults(now time.Time, j *job) {
	for _, other := range l.jobs {
		maps.DeleteFunc(other.machineFaults, func(_ string, u machineFault) bool { return u.cause == j })
	}
	for id, why := range j.suspects {
		if w := l.workers[id]; w != nil && j.state.Status == state.Succeeded {
			if w.accuser != j.state.Owner() {
				w.accuser, w.accused = j.state.Owner(), 0
			}
			w.fault, w.accused = why, w.accused+1
			l.faults.add(id, now, now)
		}
	}
}

// setSlots tells the scheduler how many attempts each worker may run now. If more than half of the workers of a kind that could
// work would be suspended, the fault is not theirs, and none is suspended.
func (l *Coordinator) setSlots(now time.Time) {
	kind := func(w *worker) string { return strings.Join(w.kind.Labels, ",") }
	available, suspended := map[string]int{}, map[string]int{}
	for _, w := range l.workers {
		w.suspended = false
		if w.slots() == 0 {
			continue
		}
		available[kind(w)]++
		// A job's code decides where it fails, so one user's jobs take no worker from other users.
		disputed := w.accused >= maxFaults && len(l.users) > count(l.users[w.accuser] != nil)
		if w.suspended = l.faults.tooMany(w.id, now) && !disputed; w.suspended {
			suspended[kind(w)]++
		}
	}
	for _, w := range l.workers {
		w.suspended = w.suspended && 2*suspended[kind(w)] <= available[kind(w)]
		l.scheduler.SetSlots(w.id, w.slots())
	}
}
