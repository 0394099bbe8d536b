package lead

import "slices"

// Demand is what an autoscaler needs to know: see docs/guide/scale.md.
type Demand struct {
	WorkersWanted int      `json:"workers_wanted"`
	Workers       int      `json:"workers"` // that take tasks
	Slots         int      `json:"slots"`   // of these
	RunningTasks  int      `json:"running_tasks"`
	PendingTasks  int      `json:"pending_tasks"`
	Holders       []string `json:"holders"` // the workers with outputs that are still needed
}

// Demand returns how many workers the cluster could use now. Holders count even if they are idle, or the cluster would shrink at the end of
// each stage, just before the next one reads from them.
func (l *Coordinator) Demand() Demand {
	var d Demand
	d.RunningTasks, d.PendingTasks = l.scheduler.Tasks()
	holders, staying := map[string]bool{}, 0
	for _, j := range l.jobs {
		for p := range j.state.Held() {
			holders[p.Holder.Worker] = true
		}
	}
	d.Holders = []string{}
	for id, w := range l.workers {
		if w.slots() > 0 {
			d.Workers++
			d.Slots += w.slots()
		}
		if holders[id] {
			d.Holders = append(d.Holders, id)
		}
		if holders[id] && !w.leaving {
			staying++
		}
	}
	slices.Sort(d.Holders)
	if d.Workers > 0 {
		l.meanSlots = d.Slots / d.Workers
	}
	if l.meanSlots > 0 { // otherwise the first worker will tell
		d.WorkersWanted = (d.RunningTasks + d.PendingTasks + l.meanSlots - 1) / l.meanSlots
	}
	// Steps and calls need a worker, but no slot.
	d.WorkersWanted = max(d.WorkersWanted, staying, min(len(l.jobs)+len(l.drafts)+len(l.cleaning), 1))
	return d
}

// slots returns the slots of all workers that take attempts.
func (l *Coordinator) slots() (n int) {
	for _, w := range l.workers {
		n += w.slots()
	}
	return n
}
