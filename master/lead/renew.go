package lead

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/schedule"
	"fletch/master/state"
)

// renewal is what the leader knows of the renewals of a job's leases. Nothing waits for a renewal, and its failure counts against nothing: a
// lease that expires only permits a takeover, which makes the commit fail. A renewal is never stopped, because a worker ends an executor that
// ignores a stop.
type renewal struct {
	begun    bool                      // the begin step was ordered in this term
	due      time.Time                 // zero before the first one is scheduled
	open     map[*Connection]time.Time // when those that have not ended were ordered
	failures map[string]int            // by worker
}

// minRenewalWait is the least time after which a renewal counts as hanging. It may have to wait for an executor.
const minRenewalWait = time.Second

// renew orders the renewal of a job's leases if that is due, and returns when the next one is, or zero.
func (l *Coordinator) renew(now time.Time, j *job) (wake time.Time) {
	run, r := j.state.Graph.Run, &j.renewal
	if run == nil || !r.begun && j.state.Status == state.Waiting {
		return time.Time{}
	}
	if r.due.IsZero() && r.begun { // otherwise an earlier leader has begun the job, and the leases may be old
		r.due = now.Add(run.RenewEvery())
	}
	if now.Before(r.due) {
		return r.due
	}
	for c, ordered := range r.open {
		if c.worker == nil || c.worker.connection != c { // released or replaced
			delete(r.open, c)
		} else if hangs := ordered.Add(max(2*run.RenewEvery(), minRenewalWait)); now.Before(hangs) {
			wake = schedule.Earlier(wake, hangs)
		}
	}
	if !wake.IsZero() {
		return wake
	}
	c := l.renewer(j)
	if c == nil {
		return time.Time{}
	}
	if sent := c.jobs[j.state.ID]; sent == nil || !sent.filesOnly {
		if _, err := l.describe(c, j, forCode); err != nil { // the job's next step or task fails for the same reason
			return time.Time{}
		}
	}
	r.open[c], r.due = now, now.Add(run.RenewEvery())
	l.sendStep(c, j, &api.Step{Kind: api.Step_RENEW, Hidden: l.config.Hidden})
	return r.due
}

// renewer returns the connection of the best worker for a renewal, or nil.
func (l *Coordinator) renewer(j *job) *Connection {
	cost := func(w *worker) []int {
		has := w.connection.jobs[j.state.ID] != nil || slices.Contains(w.connection.hello.GetJobs(), j.state.ID)
		return []int{j.renewal.failures[w.id], count(w.leaving), count(!j.stepsOn(w)), count(!has)}
	}
	var best *worker
	for _, w := range l.workers {
		if l.canRenew(j, w) && (best == nil || cmp.Or(slices.Compare(cost(w), cost(best)), cmp.Compare(w.id, best.id)) < 0) {
			best = w
		}
	}
	if best == nil {
		return nil
	}
	return best.connection
}

// stepsOn reports whether a worker performs a step of the job, or was the last to succeed at one.
func (j *job) stepsOn(w *worker) bool {
	return w == j.home || slices.ContainsFunc(w.tries, func(t *try) bool { return t.step.job == j })
}

// canRenew reports whether a worker can renew a job's leases without replacing an executor.
func (l *Coordinator) canRenew(j *job, w *worker) bool {
	c, id := w.connection, j.state.ID
	if _, open := j.renewal.open[c]; c == nil || open || w.restarting {
		return false
	}
	switch sent := c.jobs[id]; {
	case j.state.Status == state.Waiting && !j.stepsOn(w): // the sandbox of an executor that starts now may lack the staging directories
		return false
	case sent == nil: // a commit of an earlier connection may run in the worker's own program
		commits := func(name string) bool { return strings.HasPrefix(name, id+"_commit_") }
		return l.incompatibility(j, w) == "" && !slices.ContainsFunc(c.hello.GetRunning(), commits)
	case sent.filesOnly:
		return sent.listed && !j.state.Graph.HasConnector(plan.Sink)
	}
	return true
}

// renewalEnded handles the report about a step if that is a renewal. After a failure, other workers are preferred.
func (l *Coordinator) renewalEnded(c *Connection, e *api.AttemptEnded) {
	id, _, is := strings.Cut(e.GetAttempt(), "_renew_")
	j := l.jobs[id]
	if !is || j == nil {
		return
	}
	delete(j.renewal.open, c)
	if j.state.Status != state.Waiting && (e.GetError() != nil || e.GetResult().GetStep().GetMissing()) { // before, there may be no lease yet
		j.renewal.failures[c.worker.id]++
		l.config.Log.Debug("could not renew all leases of a job", "job", id, "worker", c.worker.id, "error", cmp.Or(e.GetError().Err(), errUnseen))
	}
}
