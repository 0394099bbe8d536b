package state

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
)

// The old cluster may have run on after the backup, so nothing can say that a job has not published.
const (
	restoredMessage  = "the masters were restored from a backup in which this job was unfinished. "
	undecidedMessage = restoredMessage + "It had published nothing then, but may have since: check its outputs before you run it again"
	decidedMessage   = restoredMessage + "Its commit was decided, so some or all of its outputs may be published: check them before you run it again"
)

// Backup returns the part of a snapshot that another cluster can continue with. Unfinished jobs fail and tokens are revoked, because a job may
// publish and a token may be revoked after the backup. Workers, environments and secrets are left out.
//
// No job is marked as having leftovers. Otherwise a trial of a restore would remove what the original cluster is still writing.
func (s Snapshot) Backup(user string, at time.Time) Snapshot {
	m := New()
	for _, j := range s.Jobs {
		if !j.Status.Ended() {
			why := Failure{Class: fault.Permanent, Message: undecidedMessage, Ending: BackedUp, At: at}
			if j.Decided {
				why.Message = decidedMessage
			}
			j = j.end(Failed, &why, at).Compact()
		}
		kept := *j
		kept.Leftovers, kept.Environment = false, Environment{}
		m.history.add(&kept)
	}
	for _, t := range s.Tokens {
		if t.Hash = nil; t.Ends.After(at) {
			t.Ends = at
		}
		m.tokens = append(m.tokens, t)
	}
	m.audit, m.quotas = s.Audit, s.Quotas
	m.note(AuditEntry{User: user, Action: backupAction, At: at})
	return m.Snapshot()
}

// Actions in the audit log.
const (
	backupAction  = "back up"
	restoreAction = "restore"
)

// IsBackup reports whether the snapshot is a result of Backup.
func (s Snapshot) IsBackup() bool {
	return len(s.Workers) == 0 && len(s.Audit) > 0 && s.Audit[len(s.Audit)-1].Action == backupAction &&
		!slices.ContainsFunc(s.Jobs, func(j *Job) bool { return !j.Status.Ended() || j.Leftovers }) &&
		!slices.ContainsFunc(s.Tokens, func(t Token) bool { return len(t.Hash) > 0 })
}

// Unfinished returns the jobs that had not ended when this backup was taken.
func (s Snapshot) Unfinished() []*Job {
	return slices.DeleteFunc(slices.Clone(s.Jobs), func(j *Job) bool {
		return j.Failure == nil || j.Failure.Ending != BackedUp || !j.Finished.Equal(s.Audit[len(s.Audit)-1].At)
	})
}

// Recover loads a backup into a machine that has no jobs. The machine keeps its own workers, tokens, quotas and audit log.
type Recover struct {
	ID     string // of the request
	Backup Snapshot
	User   string
	At     time.Time
}

// ErrHasJobs refuses a Recover.
var ErrHasJobs = errors.New("this cluster has had jobs, and a backup can only be restored into a new one: stop all masters, and start them with empty directories")

// Check returns why the command would be refused, and whether it was applied before.
func (c Recover) Check(m *Machine) (applied bool, err error) {
	switch {
	case validJobID(c.ID) != nil:
		return false, fmt.Errorf("%.*q is not the ID of a request", maxJobID, c.ID)
	case slices.ContainsFunc(m.audit, func(e AuditEntry) bool { return e.Action == restoreAction && e.Subject == c.ID }):
		return true, nil
	case m.HasJobs():
		return false, ErrHasJobs
	}
	return false, nil
}

func (c Recover) apply(m *Machine) (Outcome, error) { //nolint:unparam // it is a command
	if applied, err := c.Check(m); applied || err != nil {
		return Outcome{}, err
	}
	for _, j := range c.Backup.Jobs {
		m.history.add(j)
	}
	for _, j := range m.history.jobs {
		m.jobs[j.ID] = j
	}
	revoked := slices.DeleteFunc(slices.Clone(c.Backup.Tokens), func(t Token) bool { return m.token(t.ID) >= 0 })
	m.tokens, m.audit = slices.Concat(revoked, m.tokens), slices.Concat(c.Backup.Audit, m.audit)
	m.quotas = merged(c.Backup.Quotas, m.quotas)
	m.note(AuditEntry{User: c.User, Action: restoreAction, Subject: c.ID, At: c.At})
	return Outcome{}, nil
}

// HasJobs reports whether the machine has ever had a job.
func (m *Machine) HasJobs() bool { return len(m.jobs) > 0 }
