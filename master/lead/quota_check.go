package lead

import (
	"fmt"

	"fletch/internal/text/units"
	"fletch/master/state"
)

// checkQuota returns an error if a submission exceeds its user's quota. A job is a draft until it is in the state, so concurrent submissions
// can't pass the limit together.
func (l *Coordinator) checkQuota(m *state.Machine, draft *state.Job) error {
	user := draft.Owner()
	quota, jobs := m.Quota(user), 0
	for _, j := range m.Active() {
		jobs += count(j.Owner() == user)
	}
	for id, j := range l.drafts {
		jobs += count(j.state.Owner() == user && m.Job(id) == nil)
	}
	switch {
	case draft.Settings.Priority > quota.MaxPriority:
		return fmt.Errorf("the job has priority %d, but the limit of user %s is %d: submit it with --priority %[3]d, "+
			"or ask an administrator (fletch user set %[2]s --max-priority)", draft.Settings.Priority, user, quota.MaxPriority)
	case quota.MaxJobs > 0 && jobs >= quota.MaxJobs:
		return fmt.Errorf("user %s has %s, and the limit is %d: wait until jobs have ended, cancel some, "+
			"or ask an administrator (fletch user set %[1]s --max-jobs)", user, units.Plural(jobs, "unfinished job"), quota.MaxJobs)
	}
	return nil
}
