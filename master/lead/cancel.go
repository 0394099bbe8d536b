package lead

import (
	"fmt"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// CancelCommit takes a request that the state has refused, and reports whether it may still end the job. It does so if a try of the commit
// rolls back during this term.
func (l *Coordinator) CancelCommit(c state.Cancel) bool {
	var s *state.Job
	l.host.Read(func(m *state.Machine) { s = m.Job(c.Job) })
	j := l.jobs[c.Job]
	if j == nil || s == nil || s.NextAction != state.ActionPublish || !s.Graph.HasConnector(plan.Sink) {
		return false
	}
	j.cancel = &c
	return true
}

// withdrawn reports whether a step is a commit that has rolled back, and that must not be tried again because its job is to end.
func (s *step) withdrawn(now time.Time) bool {
	return s.order.GetKind() == api.Step_COMMIT && len(s.tries) == 0 && s.last.result.GetRolledBack() && (s.job.cancel != nil || s.job.late(now))
}

// late reports whether the job's deadline has passed.
func (j *job) late(now time.Time) bool {
	d := j.state.Settings.Deadline
	return d > 0 && now.Sub(j.state.Submitted) > d
}

// withdraw returns the command that ends a job whose commit is withdrawn. The job counts as cancelled only if nothing is published.
// Otherwise it fails, and why says what is or may be published.
func (l *Coordinator) withdraw(now time.Time, j *job, why error) state.Command {
	s := j.state
	reason := fmt.Sprintf("the job did not finish within its deadline of %v", s.Settings.Deadline)
	if j.cancel != nil {
		c := *j.cancel
		if c.At, reason = now, c.Reason; c.User != "" {
			l.host.Propose(state.Audit{User: c.User, Action: "cancel", Subject: s.ID, At: now}, func(time.Time, state.Outcome, error) {})
		}
		if !j.commits.MayHaveCommitted {
			return c.AfterRollback()
		}
	}
	return abort(now, s, fault.WithClass(fault.Permanent, fmt.Errorf("%s: %w", reason, why)))
}
