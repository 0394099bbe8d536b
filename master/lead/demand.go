package lead

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"fletch/internal/base/plan"
	"fletch/master/schedule"
)

// Demand is what an autoscaler needs to know: see docs/reference/api.md#demand.
type Demand struct {
	Load
	Holders []string      `json:"holders"` // the workers with outputs that are still needed
	Kinds   []*KindDemand `json:"kinds"`   // the plainest first, then those that only tasks ask for
}

// Load is the work of some workers.
type Load struct {
	WorkersWanted int `json:"workers_wanted"`
	Workers       int `json:"workers"` // that take tasks
	Slots         int `json:"slots"`   // of these
	RunningTasks  int `json:"running_tasks"`
	PendingTasks  int `json:"pending_tasks"`
}

// KindDemand is the demand for the workers with one set of labels. A task counts for the plainest kind that meets its needs, wherever it runs.
type KindDemand struct {
	Labels []string `json:"labels"`
	Load
	MemoryBytes int64 `json:"memory_bytes"` // that a worker needs for the largest task

	kind     schedule.Kind // with the memory of the largest worker
	asked    bool          // no such worker is connected or declared
	needed   bool          // by something, even if that fills no slot
	holders  int           // that stay
	byMemory float64       // the workers that the tasks' requests fill
}

// workerSize describes the workers of a kind: their mean slots, and the most memory.
type workerSize struct {
	slots       int
	memoryBytes int64
}

// Name returns the labels, separated by commas. If tasks are too large for a kind, a later entry has the same name.
func (k *KindDemand) Name() string { return strings.Join(k.Labels, ",") }

// Demand returns how many workers the cluster could use now. Holders count even if they are idle, or the cluster would shrink at the end of
// each stage, just before the next one reads from them.
func (l *Coordinator) Demand() Demand {
	d := l.supply()
	l.addTasks(&d)
	if len(l.jobs)+len(l.drafts)+len(l.cleaning) > 0 { // steps need a worker, but no slot
		d.add(plan.Needs{}, 0, 0)
	}
	holders := 0
	for _, k := range d.Kinds {
		if k.Workers > 0 {
			l.sizes[k.Name()] = workerSize{k.Slots / k.Workers, k.kind.MemoryBytes}
		}
		wanted := max(count(k.needed), int(math.Ceil(k.byMemory-1e-9)))
		if slots := l.sizes[k.Name()].slots; slots > 0 { // otherwise the first worker will tell
			wanted = max(wanted, (k.RunningTasks+k.PendingTasks+slots-1)/slots)
		}
		k.WorkersWanted, holders = max(wanted, k.holders), holders+k.holders
		d.Load = Load{d.WorkersWanted + wanted, d.Workers + k.Workers, d.Slots + k.Slots, d.RunningTasks + k.RunningTasks, d.PendingTasks + k.PendingTasks}
	}
	d.WorkersWanted = max(d.WorkersWanted, holders)
	return d
}

// supply returns the holders, and the kinds that are declared or have workers.
func (l *Coordinator) supply() Demand {
	holds := map[string]bool{}
	for _, j := range l.jobs {
		for p := range j.state.Held() {
			holds[p.Holder.Worker] = true
		}
	}
	kinds := map[string]*KindDemand{}
	include := func(kind schedule.Kind) *KindDemand {
		name := strings.Join(kind.Labels, ",")
		k := cmp.Or(kinds[name], &KindDemand{Labels: append([]string{}, kind.Labels...), kind: kind})
		k.kind.MemoryBytes, k.kind.Dedicated = max(k.kind.MemoryBytes, kind.MemoryBytes), k.kind.Dedicated && kind.Dedicated
		kinds[name] = k
		return k
	}
	for _, kind := range l.config.Kinds {
		k := include(kind)
		k.kind.MemoryBytes = cmp.Or(k.kind.MemoryBytes, l.sizes[k.Name()].memoryBytes)
	}
	d := Demand{Holders: []string{}}
	for _, id := range sorted(l.workers) {
		w := l.workers[id]
		k := include(w.kind)
		if k.Workers, k.Slots = k.Workers+count(w.slots() > 0), k.Slots+w.slots(); holds[id] {
			d.Holders, k.holders = append(d.Holders, id), k.holders+count(!w.leaving)
		}
	}
	d.Kinds = slices.AppendSeq([]*KindDemand{}, maps.Values(kinds))
	slices.SortFunc(d.Kinds, func(a, b *KindDemand) int {
		return cmp.Or(len(a.Labels)-len(b.Labels), cmp.Compare(a.kind.MemoryBytes, b.kind.MemoryBytes), slices.Compare(a.Labels, b.Labels))
	})
	return d
}

// addTasks adds the running tasks, and the pending ones that their users' quotas would let run.
func (l *Coordinator) addTasks(d *Demand) {
	type stageID struct {
		job   *job
		stage int
	}
	running, slots := map[stageID]int{}, map[string]int{} // the latter by user
	for id, a := range l.running {
		if j := l.jobs[id.Job]; j != nil && !a.deciding {
			running[stageID{j, id.Stage}]++
			slots[j.state.Owner()] += count(!j.callsIn(id.Stage))
		}
	}
	for _, id := range sorted(l.jobs) {
		j := l.jobs[id]
		for i, s := range j.state.Stages {
			if n := running[stageID{j, i}]; n > 0 {
				d.add(s.Policy.Needs, n*count(!s.Policy.Slotless), 0)
			}
		}
		for s, n := range l.scheduler.Pending(id) {
			name := j.state.Owner()
			if u := l.users[name]; s.Policy.Slotless {
				n = 0
			} else if u != nil && u.MaxSlots > 0 {
				n = max(min(n, u.MaxSlots-slots[name]), 0)
			}
			if d.add(s.Policy.Needs, 0, n).Workers > 0 { // tasks that may never run must not hide the user's others
				slots[name] += n
			}
		}
	}
}

// add counts tasks for the first kind that meets their needs, or for a new one, and returns it.
func (d *Demand) add(needs plan.Needs, running, pending int) *KindDemand {
	i := slices.IndexFunc(d.Kinds, func(k *KindDemand) bool {
		return k.kind.Meets(needs) && (!k.asked || len(k.Labels) == len(needs.Labels))
	})
	if i < 0 {
		i = len(d.Kinds)
		d.Kinds = append(d.Kinds, &KindDemand{Labels: append([]string{}, needs.Labels...), kind: schedule.Kind{Labels: needs.Labels}, asked: true})
	}
	k, bytes := d.Kinds[i], needs.WorkerBytes()
	k.RunningTasks, k.PendingTasks, k.MemoryBytes, k.needed = k.RunningTasks+running, k.PendingTasks+pending, max(k.MemoryBytes, bytes), true
	if bytes > 0 && k.kind.MemoryBytes > 0 {
		k.byMemory += float64(running+pending) / float64(k.kind.MemoryBytes/bytes)
	}
	return k
}

// slots returns the slots of all workers that take attempts.
func (l *Coordinator) slots() (n int) {
	for _, w := range l.workers {
		n += w.slots()
	}
	return n
}
