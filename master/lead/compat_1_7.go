// Programs of version 1.7 can't follow blocks that move, and its workers don't separate steps from tasks.

package lead

import (
	"cmp"
	"slices"
	"strings"

	"fletch/api"
)

// isRead reports whether attempts that can't be redirected may still be reading from a worker what it has handed over.
// These are the attempts of programs before version 1.8.
func (l *Coordinator) isRead(w *worker) bool {
	if w.handover == nil || len(w.handover.moved) == 0 {
		return false
	}
	for _, a := range l.running {
		if l.readsBefore(a, w.handover.moved[a.id.Job].moves) && !l.jobs[a.id.Job].state.Graph.Steps {
			return true
		}
	}
	return false
}

// endOldExecutor ends the job of a step on a worker of version 1.7, which would give the job's tasks to the step's
// executor.
func (l *Coordinator) endOldExecutor(c *Connection, name string) {
	id, _, _ := strings.Cut(name, "_")
	busy := slices.ContainsFunc(c.worker.tries, func(t *try) bool { return t.step.job.state.ID == id && t.name != name })
	if sent := c.jobs[id]; c.hello.GetProtocol() <= api.BaseProtocol && (sent == nil || sent.filesOnly) && !busy {
		c.worker.endJob(id)
		if j := cmp.Or(l.jobs[id], l.cleaning[id]); j != nil {
			c.sendStaging(j)
		}
	}
}
