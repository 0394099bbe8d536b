package schedule

import (
	"cmp"
	"slices"
	"time"

	"fletch/master/state"
)

// Scheduler holds the workers and what they run, and for each job the tasks that can be started. Its owner reports workers
// (Put, Remove) and attempts that have ended (End), and asks it for decisions. It is not safe for concurrent use.
type Scheduler struct {
	workers     map[string]*worker
	free        freeWorkers
	slots       int // of all workers
	attempts    map[state.AttemptID]*attempt
	queues      map[string]*queue  // by job: those that have not ended, and those with running attempts
	users       map[string]*user   // by name
	starts      uint64             // of attempts that fill a slot, so far
	claims      []*claim           // the oldest first
	offers      map[needsKey]offer // of the current decision
	decisions   uint64             // decisions so far
	slow        time.Time          // when it last looked for slow tasks
	ahead       []*attempt         // those that may still wait for a slot, the oldest first: see startAhead
	speculative int                // running attempts that were started beside another one

	// What was reported since the last decision: attempts that were added, and attempts that were removed.
	// The next decision compares them with the jobs.
	added, removed []*attempt
}

// attempt fills a slot, unless it makes calls or has finished.
type attempt struct {
	id     state.AttemptID
	worker *worker
	// counts says that the attempt may still win, or has won. The first decision after its arrival sets it.
	counts bool
	// started is when it was started here, or, if it was only reported, the time of the first decision after that.
	started  time.Time
	reported bool  // it was reported, not started here
	second   bool  // it was started beside another one
	ahead    bool  // it was started before a slot was free
	calls    bool  // its stage makes calls; if it was reported, the first decision after that finds out
	finished bool  // see Finish
	labelled bool  // it fills a slot, and asks for labels
	occupied int64 // bytes of its worker's memory
}

func (a *attempt) fillsSlot() bool { return !a.calls && !a.finished }

// New returns a Scheduler without workers.
func New() *Scheduler {
	return &Scheduler{workers: make(map[string]*worker), attempts: make(map[state.AttemptID]*attempt), queues: make(map[string]*queue), users: make(map[string]*user)}
}

// Put replaces all that is known about a worker. A worker that can't take orders for a while has no slots.
func (s *Scheduler) Put(w Worker) {
	s.Remove(w.ID)
	known := &worker{Kind: w.Kind, universal: w.Universal, id: w.ID, slots: w.Slots, noExtra: w.NoExtra, index: notInHeap}
	s.workers[w.ID] = known
	s.slots += w.Slots
	for _, id := range w.Running {
		if s.attempts[id] == nil {
			a := s.add(id, known)
			a.reported = true
			s.added = append(s.added, a)
		}
	}
	s.free.update(known)
}

// SetSlots changes how many attempts a worker may run at once. Attempts beyond the new limit continue.
func (s *Scheduler) SetSlots(id string, slots int) {
	if w := s.workers[id]; w != nil && w.slots != slots {
		s.slots += slots - w.slots
		w.slots = slots
		s.free.update(w)
	}
}

// Remove forgets a worker and its attempts.
func (s *Scheduler) Remove(id string) {
	w := s.workers[id]
	if w == nil {
		return
	}
	for _, a := range s.attempts {
		if a.worker == w {
			s.drop(a)
		}
	}
	s.SetSlots(id, 0)
	delete(s.workers, id)
}

// Finish frees the slot of an attempt whose result waits to be committed, so that the worker is not idle meanwhile. Its task is not started
// again before End.
func (s *Scheduler) Finish(id state.AttemptID) {
	if a := s.attempts[id]; a != nil && a.counts && a.fillsSlot() {
		a.finished = true
		a.worker.freeSlot(a)
		s.queues[id.Job].running--
		s.queues[id.Job].vacate(a)
		s.free.update(a.worker)
	}
}

// End forgets an attempt and frees its slot. It does nothing for an attempt that it does not know.
func (s *Scheduler) End(id state.AttemptID) {
	if a := s.attempts[id]; a != nil {
		s.drop(a)
		s.free.update(a.worker)
	}
}

// Filled returns how many slots are filled, on all workers.
func (s *Scheduler) Filled() (slots int) {
	for _, w := range s.workers {
		slots += w.running
	}
	return slots
}

func (s *Scheduler) add(id state.AttemptID, w *worker) *attempt {
	q := s.queue(id.Job)
	task := taskID{id.Stage, id.Task}
	a := &attempt{id: id, worker: w}
	q.attempts[task], s.attempts[id] = append(q.attempts[task], a), a
	q.byStage[id.Stage]++
	w.running++
	return a
}

func (s *Scheduler) drop(a *attempt) {
	delete(s.attempts, a.id)
	if a.calls {
		a.worker.calling--
	} else if !a.finished {
		a.worker.freeSlot(a)
	}
	if a.second {
		s.speculative--
	}
	s.queues[a.id.Job].remove(a)
	s.removed = append(s.removed, a)
}

func (s *Scheduler) queue(job string) *queue {
	q := s.queues[job]
	if q == nil {
		q = &queue{attempts: make(map[taskID][]*attempt), byStage: make(map[int]int)}
		s.queues[job] = q
	}
	return q
}

// Assign gives free slots to pending tasks, in this order:
//
//   - Tasks that ask for labels come first, because few workers can run them.
//   - The user with the fewest running attempts for their weight comes first.
//   - Among a user's jobs, that with the fewest running attempts for its priority comes first, then the higher priority, then the earlier submission.
//   - Within a job the latest stage comes first, because it frees what the earlier ones wrote.
//   - Within a stage the lowest index comes first, except in a loop: see familiar.
//
// Of the workers that may run the task, the one with the most free slots gets it: see place. A running task is not started again, unless it is slow
// and nothing else needs the slot. Tasks that make calls need no slot: see startCalls. Nor do those below a fair share: see startExtra.
// Short tasks that read from a store may start ahead of a free slot: see startAhead.
//
// The jobs are those that have not ended, in the order of their submission, in a later snapshot with each call. The
// attempts that Assign starts count as running from then on.
func (s *Scheduler) Assign(jobs []*state.Job, args Args) Decision {
	var d Decision
	s.update(jobs, args, &d)
	users := s.groupByUser(jobs, args)
	s.offers = map[needsKey]offer{}
	s.renewClaims()
	for _, j := range jobs {
		s.startCalls(s.queues[j.ID], args, &d)
	}
	for _, labelled := range []bool{true, false} {
		pass{labelled: labelled, hasRoom: func() bool { return s.free.Len() > 0 }, start: func(q *queue) bool {
			if labelled && s.yieldsLastSlot(q) {
				return false
			}
			t, w := s.place(q, args, func(_ *state.Task, matches func(*worker) bool) *worker { return s.free.first(matches) })
			if t != nil {
				s.start(q, q.familiar(t, w), w, args, &d)
			}
			return t != nil
		}}.run(users)
	}
	if len(jobs) > 1 {
		s.startExtra(users, args, &d)
	}
	s.startAhead(jobs, args, &d)
	s.recall(args.Now, &d)
	if s.free.Len() > 0 {
		s.speculate(jobs, args, &d)
		for _, j := range jobs {
			if q := s.queues[j.ID]; s.hasFree(q.excluded) && q.wake().After(args.Now) { // a task that is due waits for something else
				d.Wake = Earlier(d.Wake, q.wake())
			}
		}
	}
	return d
}

// hasFree reports whether there is a free worker that is not excluded.
func (s *Scheduler) hasFree(excluded map[string]bool) bool {
	return slices.ContainsFunc(s.free, func(w *worker) bool { return !excluded[w.id] })
}

// start starts a task on a worker.
func (s *Scheduler) start(q *queue, t *state.Task, w *worker, args Args, d *Decision) *attempt {
	a := s.add(state.AttemptID{
		Job: q.job.ID, Stage: t.Stage, StageAttempt: t.StageAttempt, Task: t.Index,
		Term: args.Term, Number: args.Next + uint64(len(d.Starts)),
	}, w)
	a.started = args.Now
	d.Starts = append(d.Starts, Start{Worker: w.id, Attempt: a.id, Task: q.job.Order(t.Task), MemoryBytes: q.taskBytes(t, w)})
	s.exemptCalls(q, a)
	q.occupy(a)
	q.count(a)
	if a.fillsSlot() {
		s.starts++
		q.user.running, q.user.served = q.user.running+1, s.starts
	}
	s.free.update(w)
	return a
}

// update updates the queues to the jobs' snapshots, and stops attempts that can't win any more.
func (s *Scheduler) update(jobs []*state.Job, args Args, d *Decision) {
	s.decisions++
	for i, j := range jobs {
		q := s.queue(j.ID)
		q.rank, q.decision, q.excluded = i, s.decisions, args.Excluded[j.ID]
		q.update(j, d)
	}
	for id, q := range s.queues {
		if q.decision != s.decisions {
			q.end(d)
			if len(q.attempts) == 0 {
				delete(s.queues, id)
			}
		}
	}
	for _, a := range s.added {
		a.started = args.Now
		if q := s.queues[a.id.Job]; q != nil && s.attempts[a.id] == a {
			s.exemptCalls(q, a)
			q.occupy(a)
			q.admit(a, d)
		}
	}
	for _, a := range s.removed {
		if q := s.queues[a.id.Job]; q != nil {
			q.recordRate(a, args.Now)
			q.offer(a.id.Stage, a.id.Task)
		}
	}
	s.added, s.removed = nil, nil
	slices.SortFunc(d.Stops, func(x, y Stop) int {
		return cmp.Or(cmp.Compare(x.Worker, y.Worker), x.Attempt.Compare(y.Attempt))
	})
}
