package lead

import (
	"cmp"
	"fmt"
	"time"

	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// user is the owner of an active job.
type user struct {
	state.Quota
	admitted time.Time // when one of their jobs was last admitted in this term
	full     bool      // they run as many jobs as they may have slots
}

// readQuotas updates l.users.
func (l *Coordinator) readQuotas(active []*state.Job) {
	users := map[string]*user{}
	l.host.Read(func(m *state.Machine) {
		for _, j := range active {
			if name := j.Owner(); users[name] == nil {
				users[name] = cmp.Or(l.users[name], &user{})
				users[name].Quota = m.Quota(name)
			}
		}
	})
	l.users = users
}

func (l *Coordinator) quotas() map[string]state.Quota {
	quotas := map[string]state.Quota{}
	for name, u := range l.users {
		quotas[name] = u.Quota
	}
	return quotas
}

// atSlotLimit reports whether its user's limit of slots keeps a job from starting, or from starting more tasks.
func (l *Coordinator) atSlotLimit(j *job) bool {
	u := l.users[j.state.Owner()]
	_, pending := l.scheduler.TasksOf(j.state.ID)
	return u != nil && (j.heldBack && u.full || pending > 0 && l.scheduler.AtLimit(j.state.Owner()))
}

func (l *Coordinator) whyAtSlotLimit(j *job) string {
	name := j.state.Owner()
	return fmt.Sprintf("other jobs of %s have reached that user's limit of %s, or of as many running jobs (fletch user set --max-slots)", name, units.Plural(l.users[name].MaxSlots, "slot"))
}

// Holdings returns what a job has of the workers now, or nil if it has ended. Memory and disk are those of the last tick.
func (l *Coordinator) Holdings(id string) *api.Holdings {
	j := l.jobs[id]
	if j == nil || j.state.Status.Ended() {
		return nil
	}
	running, pending := l.scheduler.TasksOf(id)
	return &api.Holdings{Slots: int32(running), PendingTasks: int32(pending), MemoryBytes: j.memoryBytes, DiskBytes: j.diskBytes}
}

// sumHoldings adds up what the latest heartbeats say about each job.
func (l *Coordinator) sumHoldings() {
	for _, j := range l.jobs {
		j.memoryBytes, j.diskBytes = 0, 0
	}
	for _, w := range l.workers {
		if w.connection == nil || w.handover != nil { // what is handed over would count twice
			continue
		}
		for _, m := range w.connection.last.GetJobs() {
			if j := l.jobs[m.GetJob()]; j != nil {
				j.memoryBytes, j.diskBytes = j.memoryBytes+m.GetMemoryBytes(), j.diskBytes+m.GetDiskBytes()
			}
		}
	}
}

// Users returns the owners of unfinished jobs by name, with their jobs and holdings. A job waits unless it has an attempt or is busy with an action.
func (l *Coordinator) Users() map[string]*api.User {
	users := map[string]*api.User{}
	for id, j := range l.jobs {
		h, name := l.Holdings(id), j.state.Owner()
		if h == nil {
			continue
		}
		if users[name] == nil {
			users[name] = &api.User{Name: name, Holdings: &api.Holdings{}}
		}
		u := users[name]
		if l.hasAttempts(id) || l.acting(j) {
			u.RunningJobs++
		} else {
			u.WaitingJobs++
		}
		u.Holdings.Slots += h.GetSlots()
		u.Holdings.PendingTasks += h.GetPendingTasks()
		u.Holdings.MemoryBytes += h.GetMemoryBytes()
		u.Holdings.DiskBytes += h.GetDiskBytes()
	}
	return users
}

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
