package schedule

import (
	"slices"

	"fletch/master/state"
)

// claim keeps other requests for memory away from one worker until a task has started. Without it, smaller requests would take the memory as
// fast as it becomes free. Each user has at most one claim, and the oldest one chooses its worker first.
type claim struct {
	queue *queue
	taskID
	worker *worker // nil if older claims have all that would do
}

// hasMemory reports whether a worker can take a task of a stage that occupies so much now.
func (q *queue) hasMemory(stage int, w *worker, bytes int64) bool {
	return w.hasBytes(bytes) && (bytes == 0 || w.claim == nil || w.claim.queue == q && w.claim.stage == stage)
}

// claimMemory makes a claim for a task that found no worker, if it lacks memory. A stage that has attempts will get the memory of those.
func (s *Scheduler) claimMemory(q *queue, t *state.Task) {
	starves := q.needs(t.Stage).MemoryBytes > 0 && q.byStage[t.Stage] == 0 || exceededBytes(t) > 0
	if !starves || slices.ContainsFunc(s.claims, func(c *claim) bool { return c.queue.user == q.user }) || !s.offerFor(q.needs(t.Stage)).exists {
		return
	}
	if w := s.roomiest(q, t); w == nil || !q.hasMemory(t.Stage, w, q.occupies(t, w)) {
		s.addClaim(q, t)
	}
}

func (s *Scheduler) addClaim(q *queue, t *state.Task) {
	c := &claim{q, taskID{t.Stage, t.Index}, s.roomiest(q, t)}
	if s.claims = append(s.claims, c); c.worker != nil {
		c.worker.claim = c
	}
}

// roomiest returns the unclaimed worker for a task that has the most memory left, or nil.
func (s *Scheduler) roomiest(q *queue, t *state.Task) (best *worker) {
	suits, left := s.retryOn(q, t), func(w *worker) int64 { return w.MemoryBytes - w.occupied }
	for _, w := range s.workers {
		if w.claim == nil && q.mayRun(t.Stage, w) && suits(w) && (best == nil || left(w) > left(best) || left(w) == left(best) && w.id < best.id) {
			best = w
		}
	}
	return best
}

// renewClaims drops the claims of tasks that no longer wait for memory, and chooses the workers of the others again.
func (s *Scheduler) renewClaims() {
	claims := s.claims
	s.claims = nil
	for _, c := range claims {
		if c.worker != nil {
			c.worker.claim = nil
		}
	}
	for _, c := range claims {
		q := c.queue
		if q.job == nil || q.user.atLimit() || q.pendingIn(c.stage) == 0 || c.index >= q.job.Stages[c.stage].Len() || !s.offerFor(q.needs(c.stage)).exists {
			continue
		}
		if t := q.job.Stages[c.stage].Task(c.index); !t.Committed && !q.runs(c.stage, c.index) {
			s.addClaim(q, t)
		}
	}
}
