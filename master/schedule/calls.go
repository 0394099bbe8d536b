package schedule

import (
	"cmp"
	"slices"

	"fletch/master/state"
)

// makesCalls reports whether the tasks of a stage wait for a service. They use next to no processor time, and each has a fixed part of
// the job's concurrency. So they all run at once, fill no slot, and don't count in the job's share of the slots.
func (q *queue) makesCalls(stage int) bool { return slices.Contains(q.calls, stage) }

// exemptCalls frees the slot of a new attempt if it makes calls. The attempt must not count yet.
func (s *Scheduler) exemptCalls(q *queue, a *attempt) {
	if q.makesCalls(a.id.Stage) {
		a.calls = true
		a.worker.running--
		a.worker.calling++
		s.free.update(a.worker)
	}
}

// startCalls starts all of a job's pending tasks that make calls, if a worker may run the job.
func (s *Scheduler) startCalls(q *queue, args Args, d *Decision) {
	var load map[*worker]int
	for _, stage := range q.calls {
		if !q.startable(stage) {
			continue
		}
		pending, tasks := &q.stages[stage], q.job.Stages[stage]
		for t := pending.take(q, tasks, args.Now); t != nil; t = pending.take(q, tasks, args.Now) {
			if load == nil {
				load = s.callLoad(q, args.Excluded[q.job.ID])
			}
			if len(load) == 0 {
				q.offer(t.Stage, t.Index)
				return
			}
			w := leastLoaded(load, t)
			s.start(q, t, w, args, d)
			load[w]++
		}
		d.Wake = earlier(d.Wake, pending.wake(q, tasks))
	}
}

// callLoad returns the workers that may run a job, each with the number of the job's attempts that make calls there.
func (s *Scheduler) callLoad(q *queue, excluded map[string]bool) map[*worker]int {
	load := make(map[*worker]int)
	for _, w := range s.workers {
		if w.slots > 0 && !excluded[w.id] {
			load[w] = 0
		}
	}
	for _, a := range q.attempts {
		for ; a != nil; a = a.next {
			if _, ok := load[a.worker]; ok && a.calls && a.counts {
				load[a.worker]++
			}
		}
	}
	return load
}

// leastLoaded returns the worker with the fewest calling attempts of the job, then of all jobs. Workers that the task avoids come last.
func leastLoaded(load map[*worker]int, t *state.Task) (best *worker) {
	for w := range load {
		switch {
		case best == nil:
			best = w
		case t.Avoids(w.id) != t.Avoids(best.id):
			if t.Avoids(best.id) {
				best = w
			}
		case cmp.Or(cmp.Compare(load[w], load[best]), cmp.Compare(w.calling, best.calling), cmp.Compare(w.id, best.id)) < 0:
			best = w
		}
	}
	return best
}
