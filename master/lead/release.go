package lead

import (
	"slices"

	"fletch/internal/cluster/api"
)

// release identifies an order to release the plan of a source.
type release struct {
	connection      *Connection
	source, replans int
}

// releasePlans tells the workers that may hold the plans of sources that the job has read them. Nothing waits for the answer: an order that is
// lost with its connection is sent again on the next one, and an executor that ends releases its plans anyway.
func (l *Coordinator) releasePlans(j *job) {
	sources := j.state.Releasable()
	if len(sources) == 0 || j.replanning { // the order could hit the plan that is being made
		return
	}
	for _, id := range sorted(l.workers) {
		c := l.workers[id].connection
		for _, source := range sources {
			r := release{c, source, j.state.Replans}
			if c == nil || j.released[r] || !l.mayHoldPlans(c, j) {
				continue
			}
			j.released[r] = true
			if _, err := l.describe(c, j, forCode); err == nil { // otherwise the worker can't run the job
				l.sendStep(c, j, &api.Step{Kind: api.Step_RELEASE, Source: int32(source)})
			}
		}
	}
}

// mayHoldPlans reports whether a worker has planned for the job on this connection, or may have on an earlier one.
func (l *Coordinator) mayHoldPlans(c *Connection, j *job) bool {
	if sent := c.jobs[j.state.ID]; c.worker.restarting || sent != nil && sent.filesOnly {
		return false
	}
	return j.planners[c] || slices.Contains(c.hello.GetJobs(), j.state.ID) && l.incompatibility(j, c.worker) == ""
}
