package schedule

import (
	"cmp"
	"iter"

	"fletch/master/state"
)

// pending returns about how many more slots the job could fill now.
func (q *queue) pending() (n int) {
	for i := range q.job.Stages {
		if !q.makesCalls(i) {
			n += q.pendingIn(i)
		}
	}
	return n
}

func (q *queue) pendingIn(stage int) int {
	if !q.startable(stage) {
		return 0
	}
	s := q.job.Stages[stage]
	return max(min(s.Len()-s.Committed-q.byStage[stage], q.room(stage)), 0)
}

// competes reports whether a job has tasks that wait for a slot, and that a worker which is not dedicated could run.
func (s *Scheduler) competes(q *queue) bool {
	for i := range q.job.Stages {
		if q.pendingIn(i) > 0 && !q.makesCalls(i) && s.offerFor(q.needs(i)).shared {
			return true
		}
	}
	return false
}

// Pending yields the stages of a job whose tasks wait for a worker, each with their number, as of the last decision.
func (s *Scheduler) Pending(job string) iter.Seq2[*state.Stage, int] {
	return func(yield func(*state.Stage, int) bool) {
		if q := s.queues[job]; q != nil && q.job != nil {
			for i, stage := range q.job.Stages {
				if n := q.pendingIn(i); n > 0 && !yield(stage, n) {
					return
				}
			}
		}
	}
}

// AtLimit reports whether a user fills as many slots as their quota allows, as of the last decision.
func (s *Scheduler) AtLimit(user string) bool { return s.users[user] != nil && s.users[user].atLimit() }

// TasksOf returns how many tasks of a job fill a slot, and how many wait for one, as of the last decision.
func (s *Scheduler) TasksOf(job string) (running, pending int) {
	if q := s.queues[job]; q != nil && q.job != nil {
		return q.running, q.pending()
	}
	return 0, 0
}

// Attempts yields the attempts of a job that have not ended, in no particular order.
func (s *Scheduler) Attempts(job string) iter.Seq[state.AttemptID] {
	return func(yield func(state.AttemptID) bool) {
		for a := range cmp.Or(s.queues[job], &queue{}).allAttempts {
			if !yield(a.id) {
				return
			}
		}
	}
}
