package schedule

import (
	"cmp"
	"slices"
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

// startCalls starts all of a job's pending tasks that make calls, as far as workers may run them.
func (s *Scheduler) startCalls(q *queue, args Args, d *Decision) {
	var load map[*worker]int
	for _, stage := range q.calls {
		if !q.startable(stage) {
			continue
		}
		pending, tasks := &q.stages[stage], q.job.Stages[stage]
		for t := pending.take(q, tasks, args.Now); t != nil; t = pending.take(q, tasks, args.Now) {
			if load == nil {
				load = s.callLoad(q)
			}
			suits := s.retryOn(q, t)
			w := leastLoaded(load, func(w *worker) bool {
				return q.mayRun(stage, w) && suits(w) && q.hasMemory(t.Stage, w, q.occupies(t, w))
			})
			if w == nil {
				s.claimMemory(q, t)
				q.offer(t.Stage, t.Index)
				break
			}
			s.start(q, t, w, args, d)
			load[w]++
		}
		d.Wake = Earlier(d.Wake, pending.wake(q, tasks))
	}
}

// callLoad returns all workers, each with the number of the job's attempts that make calls there.
func (s *Scheduler) callLoad(q *queue) map[*worker]int {
	load := make(map[*worker]int)
	for _, w := range s.workers {
		load[w] = 0
	}
	for a := range q.allAttempts {
		if a.calls && a.counts {
			load[a.worker]++
		}
	}
	return load
}

// leastLoaded returns the matching worker with the fewest calling attempts of the job, then of all jobs, or nil.
func leastLoaded(load map[*worker]int, matches func(*worker) bool) (best *worker) {
	for w := range load {
		if matches(w) && (best == nil || cmp.Or(cmp.Compare(load[w], load[best]), cmp.Compare(w.calling, best.calling), cmp.Compare(w.id, best.id)) < 0) {
			best = w
		}
	}
	return best
}
