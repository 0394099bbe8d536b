package schedule

import "fletch/master/state"

// affinity remembers where the tasks of a loop's stage have run. A worker may keep the tables that a task has built of
// a join's constant input, so it should get the same tasks in the next round. A new leader starts without it.
type affinity struct {
	earlier, current map[string][]int // by worker: the indexes of its tasks in the last round, and in this one
}

// nextRound returns the affinity for the stage's next tasks.
func (a *affinity) nextRound() affinity { return affinity{earlier: a.current} }

// familiar returns the task that a worker gets instead of t: a pending one of the same stage that the worker had in
// the last round, or else t. No task waits for a worker, and none that has failed changes its place.
func (q *queue) familiar(t *state.Task, w *worker) *state.Task {
	s, a := q.job.Stages[t.Stage], &q.stages[t.Stage].affinity
	if s.Loop == 0 || hasFailed(t) {
		return t
	}
	for len(a.earlier[w.id]) > 0 {
		i := a.earlier[w.id][0]
		a.earlier[w.id] = a.earlier[w.id][1:]
		if i < s.Len() && !s.Task(i).Committed && !q.runs(s.ID, i) && !hasFailed(s.Task(i)) {
			q.offer(t.Stage, t.Index)
			t = s.Task(i)
			break
		}
	}
	if a.current == nil {
		a.current = map[string][]int{}
	}
	a.current[w.id] = append(a.current[w.id], t.Index)
	return t
}

// hasFailed reports whether a task may have to wait, or to avoid some workers.
func hasFailed(t *state.Task) bool { return len(t.Failures)+len(t.CutOff) > 0 || !t.RetryAt.IsZero() }
