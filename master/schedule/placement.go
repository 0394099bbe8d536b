package schedule

import (
	"fletch/internal/base/plan"
	"fletch/master/state"
)

// maxPassed is how many tasks of a stage a pass skips because they wait for particular workers. It bounds the cost of a decision, and keeps a
// stage from failing all its tasks on small workers while the retries queue for a large one.
const maxPassed = 256

// reserveAfter is after how many kills for memory a task gets a worker's memory as if it had asked for it. Other jobs then can't crowd it out.
const reserveAfter = 5

// chooser returns the best of some workers that matches and may get the task, or nil.
type chooser func(t *state.Task, matches func(*worker) bool) *worker

func (q *queue) needs(stage int) plan.Needs { return q.job.Stages[stage].Policy.Needs }

// mayRun reports whether a worker may get tasks of a stage, now or later.
func (q *queue) mayRun(stage int, w *worker) bool {
	return w.slots > 0 && !q.excluded[w.id] && (w.universal || w.Meets(q.needs(stage)))
}

// place returns the job's next task for which there is a worker, or nil. The tasks that it skips return to the queue with rewind.
func (s *Scheduler) place(q *queue, args Args, choose chooser) (*state.Task, *worker) {
	for t := q.take(args.Now); t != nil; t = q.take(args.Now) {
		needs := q.needs(t.Stage)
		fits := func(w *worker) bool {
			return q.mayRun(t.Stage, w) && q.hasMemory(t.Stage, w, needs.WorkerBytes()) && w.hasLabelledSlot(needs)
		}
		var w *worker
		if s.offerFor(needs).room {
			w = choose(t, fits)
		}
		if w == nil {
			q.open = false
		} else if len(t.Failures)+len(t.CutOff) > 0 {
			suits := s.retryOn(q, t)
			w = choose(t, func(w *worker) bool { return fits(w) && suits(w) && q.hasMemory(t.Stage, w, q.occupies(t, w)) })
		}
		if w != nil {
			return t, w
		}
		s.claimMemory(q, t)
		if q.passed = append(q.passed, t); len(q.passed)%maxPassed == 0 || reserves(t) { // the tasks after it would be killed as often
			q.open = false
		}
	}
	return nil, nil
}

// retryOn returns which workers suit a task that has failed. After a kill for memory these are the larger ones, or else the largest. A worker that the
// task avoids suits it only if it avoids them all: a broken worker always has free slots, while the others are busy.
func (s *Scheduler) retryOn(q *queue, t *state.Task) func(*worker) bool {
	least := s.largerBytes(q, t.Stage, exceededBytes(t))
	for _, w := range s.workers {
		if w.MemoryBytes >= least && q.mayRun(t.Stage, w) && !t.Avoids(w.id) {
			return func(w *worker) bool { return w.MemoryBytes >= least && !t.Avoids(w.id) }
		}
	}
	return func(w *worker) bool { return w.MemoryBytes >= least }
}

// exceededBytes returns the memory of the largest worker that was too small for a task, or zero.
func exceededBytes(t *state.Task) (most int64) {
	for i := range t.Failures {
		most = max(most, t.Failures[i].ExceededBytes)
	}
	return most
}

// reserves reports whether a task has been killed for memory reserveAfter times.
func reserves(t *state.Task) bool {
	kills := 0
	for i := range t.Failures {
		if t.Failures[i].ExceededBytes > 0 {
			kills++
		}
	}
	return kills >= reserveAfter
}

// aboutBytes returns the least memory of a worker of the same size. Machines of one type differ a little.
func (w *worker) aboutBytes() int64 { return w.MemoryBytes - w.MemoryBytes/16 }

// largerBytes returns the least memory of a worker for a task that has exceeded so much: twice that, or about the most that there is.
func (s *Scheduler) largerBytes(q *queue, stage int, exceeded int64) (least int64) {
	if exceeded == 0 {
		return 0
	}
	for _, w := range s.workers {
		if q.mayRun(stage, w) {
			least = max(least, min(w.aboutBytes(), 2*exceeded))
		}
	}
	return least
}

// HasLarger reports whether the task of a running attempt could run on a worker with more memory.
func (s *Scheduler) HasLarger(id state.AttemptID) bool {
	a := s.attempts[id]
	return a != nil && a.counts && s.largerBytes(s.queues[id.Job], id.Stage, a.worker.MemoryBytes) > a.worker.MemoryBytes
}

// occupies returns how much of a worker's memory a task counts for. One that has exceeded a smaller worker counts for all of that one,
// because a large worker that ran such a task in each of its many slots would be no better.
func (q *queue) occupies(t *state.Task, w *worker) int64 {
	asked := q.needs(t.Stage).WorkerBytes()
	if exceeded := exceededBytes(t); exceeded < w.aboutBytes() || reserves(t) {
		return max(asked, min(exceeded, w.MemoryBytes))
	}
	return asked
}

// taskBytes returns Start.MemoryBytes.
func (q *queue) taskBytes(t *state.Task, w *worker) int64 {
	if reserves(t) {
		return q.occupies(t, w) / 3 * 2 // see plan.Needs.WorkerBytes
	}
	return q.needs(t.Stage).MemoryBytes
}

// occupy records what an attempt takes of its worker besides a slot. The attempt must not count yet. A worker may have reported it, so its
// task need not exist.
func (q *queue) occupy(a *attempt) {
	if q.job == nil || a.id.Stage < 0 || a.id.Stage >= len(q.job.Stages) {
		return
	}
	if s := q.job.Stages[a.id.Stage]; a.id.Task >= 0 && a.id.Task < s.Len() {
		a.occupied = q.occupies(s.Task(a.id.Task), a.worker)
		a.worker.occupied += a.occupied
	}
	if a.labelled = !a.calls && len(q.needs(a.id.Stage).Labels) > 0; a.labelled {
		a.worker.labelled++
		if q.labelled++; a.worker.Dedicated {
			q.dedicated++
		}
	}
}

// vacate undoes occupy, once.
func (q *queue) vacate(a *attempt) {
	if a.worker.occupied -= a.occupied; a.labelled {
		a.worker.labelled--
		if q.labelled--; a.worker.Dedicated {
			q.dedicated--
		}
	}
	a.occupied, a.labelled = 0, false
}
