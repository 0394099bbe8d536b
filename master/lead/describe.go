package lead

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/view"
	"fletch/master/state"
)

// Running describes the running attempts of a job.
func (l *Coordinator) Running(job string) []view.Attempt {
	var running []view.Attempt
	for id, a := range l.running {
		if id.Job == job {
			running = append(running, view.Attempt{
				Name: a.name, Stage: id.Stage, Task: id.Task, Worker: a.worker.id, Ordered: a.since(),
				Rows: a.rows, Bytes: a.bytes, FileBytes: a.fileBytes, Calls: a.calls, Counted: a.counted(),
			})
		}
	}
	return running
}

// Unfinished returns the attempts of a job for a command that ends it.
func (l *Coordinator) Unfinished(job string) []state.Ordered {
	var running []*attempt
	for id, a := range l.running {
		if id.Job == job && !a.deciding {
			running = append(running, a)
		}
	}
	return oldestAttempts(running)
}

// maxListedAttempts limits the size of a command that lists attempts.
const maxListedAttempts = 1000

// oldestAttempts lists attempts for a command: the oldest ones, if there are too many.
func oldestAttempts(running []*attempt) (all []state.Ordered) {
	slices.SortFunc(running, func(a, b *attempt) int { return cmp.Or(a.since().Compare(b.since()), a.id.Compare(b.id)) })
	for _, a := range running[:min(len(running), maxListedAttempts)] {
		all = append(all, state.Ordered{Attempt: a.id, At: a.since(), Worker: a.worker.id, Rows: a.rows, Bytes: a.bytes, Calls: a.calls})
	}
	return all
}

// Workers describes the workers that are not lost, by ID.
func (l *Coordinator) Workers(now time.Time) []*api.Worker {
	var workers []*api.Worker
	for _, id := range sorted(l.workers) {
		w := l.workers[id].describe(now)
		w.Running = int32(l.busySlots(l.workers[id].running))
		w.State, w.Reason = l.status(now, l.workers[id])
		workers = append(workers, w)
	}
	return workers
}

// busySlots returns how many slots some attempts fill. Those that make calls or have ended fill none.
func (l *Coordinator) busySlots(running map[state.AttemptID]*attempt) (n int) {
	for id, a := range running {
		if j := l.jobs[id.Job]; !a.deciding && (j == nil || !j.callsIn(id.Stage)) {
			n++
		}
	}
	return n
}

// callsIn reports whether a stage makes calls. The number may come from a worker, so it need not be valid.
func (j *job) callsIn(stage int) bool {
	return stage >= 0 && stage < len(j.state.Stages) && j.state.Stages[stage].Policy.Slotless
}

// status returns a worker's state in a word, and the reason if other workers get its work. A worker that can't run
// any of the current jobs counts as suspended too.
func (l *Coordinator) status(now time.Time, w *worker) (state, reason string) {
	state = w.state()
	switch {
	case state == "aside" && w.connection.cutOff != "":
		return state, w.connection.cutOff
	case state == "aside":
		return state, fmt.Sprintf("it has failed %d times within %v, the last time: %s", maxFaults, faultWindow, cmp.Or(w.fault, "it was lost"))
	case state != "ready":
		return state, ""
	}
	able := false
	for _, id := range sorted(l.jobs) {
		able = able || !l.excluded[id][w.id] || l.jobs[id].machineFaults[w.id].cause != nil
		if l.excluded[id][w.id] && reason == "" {
			reason = fmt.Sprintf("job %s: %s", id, firstLine(l.whyExcluded(now, l.jobs[id], w)))
		}
	}
	if reason != "" && !able {
		state = "aside"
	}
	return state, reason
}

func (w *worker) describe(now time.Time) *api.Worker {
	out := &api.Worker{Id: w.id, Address: w.address, Epoch: w.epoch, HeardSeconds: now.Sub(w.gone).Seconds()}
	out.Labels, out.Dedicated = w.kind.Labels, w.kind.Dedicated
	if c := w.connection; c != nil {
		out.Pid, out.Slots, out.Version, out.MemoryBytes = c.hello.GetPid(), c.hello.GetSlots(), c.hello.GetVersion(), c.hello.GetMemoryBytes()
		out.Build, out.Confined, out.Unconfined = c.hello.GetBuild(), c.hello.GetConfined(), c.hello.GetUnconfined()
		out.Landlock, out.UnconfinedSecrets = c.hello.GetLandlock(), c.hello.GetUnconfinedSecrets()
		out.Limited, out.ResidentBytes = c.hello.GetLimited(), c.last.GetResidentBytes()
		out.DiskBytes, out.DiskFreeBytes = c.last.GetDiskBytes(), c.last.GetDiskFreeBytes()
		out.HeardSeconds = now.Sub(c.heard).Seconds()
	}
	return out
}

// state returns the worker's state in a word. The word for a suspended worker is "aside", which scripts read.
func (w *worker) state() string {
	switch {
	case w.connection == nil:
		return "gone"
	case w.leaving:
		return "leaving"
	case w.suspended || w.connection.cutOff != "":
		return "aside"
	}
	return "ready"
}

// Connected returns how many workers are connected.
func (l *Coordinator) Connected() (n int) {
	for _, w := range l.workers {
		if w.connection != nil {
			n++
		}
	}
	return n
}

// RunningAttempts returns how many attempts were ordered and are not known to have ended.
func (l *Coordinator) RunningAttempts() int { return len(l.running) }

// Jobs returns how many unfinished jobs are making progress, and how many wait, usually for workers.
func (l *Coordinator) Jobs() (running, waiting int) {
	for _, u := range l.Users() {
		running, waiting = running+int(u.GetRunningJobs()), waiting+int(u.GetWaitingJobs())
	}
	return running, waiting
}

// sorted returns the keys of a map in order. What a Coordinator decides must not depend on the order of maps.
func sorted[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// firstSorted returns the first n names in order.
func firstSorted(names []string, n int) []string {
	slices.Sort(names)
	return names[:min(len(names), n)]
}
