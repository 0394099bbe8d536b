package schedule

import (
	"cmp"
	"container/heap"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/master/state"
)

// queue holds the running attempts of one job, and the tasks that can be started.
type queue struct {
	job      *state.Job // the latest snapshot; nil before the first, and once the job has ended
	rank     int        // in the order of submission
	decision uint64     // the last decision in which the job had not ended
	running  int        // attempts that count and fill a slot
	attempts map[taskID][]*attempt
	stages   []stageQueue // by stage
	rates    []rates      // by stage
	calls    []int        // the stages that make calls
	limits   []limit
	byStage  map[int]int // the number of attempts, including those that don't count

	user      *user
	excluded  map[string]bool // by worker
	hasLabels bool            // a stage asks for labels
	labelled  int             // attempts of such stages that fill a slot
	dedicated int             // those of them on dedicated workers

	// During a pass:
	stage        int  // where it looks: later stages have nothing to start
	open         bool // it has found that the stage can be started
	onlyLabelled bool
	passed       []*state.Task // taken, but not started
}

type taskID struct{ stage, index int }

// allAttempts yields the attempts of all tasks, in any order.
func (q *queue) allAttempts(yield func(*attempt) bool) {
	for _, attempts := range q.attempts {
		for _, a := range attempts {
			if !yield(a) {
				return
			}
		}
	}
}

// update brings the queue up to date with a snapshot of its job, and starts a decision.
func (q *queue) update(j *state.Job, d *Decision) {
	was := q.job
	if q.job = j; was != j {
		q.hasLabels = slices.ContainsFunc(j.Stages, func(s *state.Stage) bool { return len(s.Policy.Needs.Labels) > 0 })
	}
	if was == nil || was.Unlisted {
		was, q.limits = nil, limitsOf(j)
		q.stages, q.rates = make([]stageQueue, len(j.Stages)), make([]rates, len(j.Stages))
		for i, s := range j.Stages {
			if s.Policy.Slotless {
				q.calls = append(q.calls, i)
			}
		}
	}
	for i, s := range j.Stages {
		if was == nil || was == j {
			break
		}
		if s.FirstAttempt != was.Stages[i].FirstAttempt {
			q.replanned(i, d)
			continue
		}
		// If the stage was not planned before, its stage queue has not looked at any task yet.
		if s != was.Stages[i] && was.Stages[i].Len() > 0 {
			for t := range s.Changed(was.Stages[i]) {
				q.changed(t, d)
			}
		}
	}
	q.rewind()
}

// rewind prepares the queue for the next pass.
func (q *queue) rewind() {
	for _, t := range q.passed {
		q.offer(t.Stage, t.Index)
	}
	q.stage, q.open, q.onlyLabelled, q.passed = len(q.job.Stages), false, false, nil
}

// load returns the attempts by which the current pass compares the job with others.
func (q *queue) load() int {
	if q.onlyLabelled {
		return q.labelled
	}
	return q.shared()
}

// shared returns how many of the slots that all jobs compete for the job fills.
func (q *queue) shared() int { return max(q.running-q.dedicated, 0) }

// Compare orders the jobs of one user by who gets the next slot. If the user has a limit, they compete for that, with attempts of all kinds.
func (q *queue) Compare(r *queue) int {
	own, other := q.load(), r.load()
	if q.user.maxSlots > 0 {
		own, other = q.running, r.running
	}
	return cmp.Or(cmp.Compare(own*r.shares(), other*q.shares()), cmp.Compare(r.shares(), q.shares()), cmp.Compare(q.rank, r.rank))
}

// replanned forgets the tasks of a stage that has other ones now, and stops their attempts.
func (q *queue) replanned(stage int, d *Decision) {
	q.stages[stage] = stageQueue{affinity: q.stages[stage].affinity.nextRound()}
	for a := range q.allAttempts {
		if a.id.Stage != stage {
			continue
		}
		if err := q.fence(a); a.counts && err != nil {
			q.stop(a, err, d)
		} else if a.id.StageAttempt < q.job.Stages[stage].FirstAttempt {
			q.discount(a) // it has won in the previous round, and must not hold up the task that has its index now
		}
	}
}

// changed looks at a task that has changed.
func (q *queue) changed(t *state.Task, d *Decision) {
	for _, a := range q.attempts[taskID{t.Stage, t.Index}] {
		if !a.counts {
			continue
		}
		if err := q.fence(a); err != nil {
			q.stop(a, err, d)
		}
	}
	q.offer(t.Stage, t.Index)
}

// end stops what runs of a job that has ended.
func (q *queue) end(d *Decision) {
	if q.job == nil {
		return
	}
	q.job, q.stages, q.rates, q.calls = nil, nil, nil, nil
	for a := range q.allAttempts {
		if a.counts {
			q.stop(a, q.fence(a), d)
		}
	}
}

// admit counts a reported attempt, or stops it if the state has fenced it.
func (q *queue) admit(a *attempt, d *Decision) {
	if err := q.fence(a); err != nil {
		q.stop(a, err, d)
	} else if a.id.StageAttempt >= q.job.Stages[a.id.Stage].FirstAttempt { // otherwise it has won in the previous round
		q.count(a)
	}
}

// fence returns why an attempt can't win any more, or nil.
func (q *queue) fence(a *attempt) error {
	if q.job == nil {
		return fault.WithClass(fault.Fenced, fmt.Errorf("attempt %s runs in vain: its job has ended", a.id))
	}
	return q.job.Fence(a.id)
}

func (q *queue) count(a *attempt) {
	a.counts = true
	if !a.calls {
		q.running++
	}
}

func (q *queue) discount(a *attempt) {
	if a.counts && a.fillsSlot() {
		q.running--
	}
	a.counts = false
}

func (q *queue) stop(a *attempt, why error, d *Decision) {
	q.discount(a)
	d.Stops = append(d.Stops, Stop{Worker: a.worker.id, Attempt: a.id, Cause: why})
}

// remove forgets an attempt.
func (q *queue) remove(a *attempt) {
	q.discount(a)
	q.vacate(a)
	q.byStage[a.id.Stage]--
	task := taskID{a.id.Stage, a.id.Task}
	q.attempts[task] = slices.DeleteFunc(q.attempts[task], func(other *attempt) bool { return other == a })
	if len(q.attempts[task]) == 0 {
		delete(q.attempts, task)
	}
}

// runs reports whether the task has a running attempt that may win.
func (q *queue) runs(stage, index int) bool {
	return slices.ContainsFunc(q.attempts[taskID{stage, index}], func(a *attempt) bool { return a.counts })
}

// offer puts a task back into its stage queue if it can be started, perhaps later.
func (q *queue) offer(stage, index int) {
	if q.job == nil || stage < 0 || stage >= len(q.stages) || index < 0 || index >= q.stages[stage].next {
		return // the stage queue has yet to look at it, or there is no such task
	}
	if !q.job.Stages[stage].Task(index).Committed && !q.runs(stage, index) {
		heap.Push(&q.stages[stage].retry, taskIndex(index))
	}
}

// take returns the next task that needs a slot, or nil.
func (q *queue) take(now time.Time) *state.Task {
	for {
		if q.open && !q.atLimit(q.stage) {
			if t := q.stages[q.stage].take(q, q.job.Stages[q.stage], now); t != nil {
				return t
			}
		}
		if q.stage == 0 {
			q.open = false
			return nil
		}
		q.stage--
		q.open = q.startable(q.stage) && !q.makesCalls(q.stage) && (!q.onlyLabelled || len(q.needs(q.stage).Labels) > 0)
	}
}

// startable reports whether pending tasks of a stage may be started.
func (q *queue) startable(stage int) bool {
	s := q.job.Stages[stage]
	return s.Committed < s.Len() && q.job.Runnable(stage)
}

// wake returns when the first waiting task that needs a slot may be tried, or zero if none waits.
func (q *queue) wake() (at time.Time) {
	for i, s := range q.job.Stages {
		if len(q.stages[i].waiting) > 0 && q.startable(i) && !q.makesCalls(i) && !q.atLimit(i) {
			at = Earlier(at, q.stages[i].wake(q, s))
		}
	}
	return at
}

// Earlier returns the earlier of two times. It ignores a zero time.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
