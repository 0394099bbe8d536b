package lead

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/master/state"
)

// This file is about the attempts that were ordered before outputs which they read were handed over.

// readsBefore reports whether an attempt reads blocks, may still win, and was ordered before its job had that many moves.
func (l *Coordinator) readsBefore(a *attempt, moves int) bool {
	j := l.jobs[a.id.Job]
	return a.moves < moves && j != nil && j.state.Fence(a.id) == nil && len(j.state.Stages[a.id.Stage].Parents) > 0
}

// redirect tells the attempts of a worker where their input has moved. They must know before they hear that an epoch has ended.
func (l *Coordinator) redirect(c *Connection) {
	var readers []state.AttemptID
	for id, a := range c.worker.running {
		if j := l.jobs[id.Job]; j != nil && l.readsBefore(a, j.state.Moves) {
			readers = append(readers, id)
		}
	}
	slices.SortFunc(readers, func(a, b state.AttemptID) int {
		return cmp.Or(cmp.Compare(a.Job, b.Job), cmp.Compare(a.Stage, b.Stage))
	})
	for _, id := range readers {
		j := l.jobs[id.Job]
		if s := j.state.Stages[id.Stage]; s.Len() == 0 || s.Complete() || !j.state.Runnable(id.Stage) {
			continue // there is no complete list
		}
		if sent, err := l.describe(c, j, forCode); err == nil { // otherwise the next start ends the job
			c.sendProducers(sent, l.producersOf(j, id.Stage))
		}
	}
}

// excuseReader handles the failure of an attempt that may have looked for an output at its earlier holder. Its task runs again, and nothing
// counts as lost. If the output is lost after all, the next attempt finds out. It reports whether the failure was of this kind.
func (l *Coordinator) excuseReader(now time.Time, a *attempt, f *state.Fail) bool {
	j := l.jobs[a.id.Job]
	if j == nil || f.Class != fault.FetchFailed || f.Damaged {
		return false
	}
	unknown := a.ordered.IsZero() && j.state.Moves > 0
	if !unknown && !slices.ContainsFunc(f.Lost, func(id state.AttemptID) bool { return j.moved[id] > a.moves }) {
		return false
	}
	if l.running[a.id] == a {
		l.note(a.id.Job, now, fmt.Sprintf("stage %d, task %d starts again, because its input has moved to another worker", a.id.Stage, a.id.Task))
	}
	l.acknowledge(a, refused, true)
	return true
}
