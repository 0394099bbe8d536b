package state

import (
	"slices"
	"time"
)

// Audit records a user's request. Submit and Cancel record themselves if they name a user.
type Audit AuditEntry

// AuditEntry is one request that was granted.
type AuditEntry struct {
	User    string
	Action  string // such as "add master"
	Subject string
	At      time.Time
}

// The audit log keeps the latest entries, and as much of each text as fits on a line.
const (
	maxAudit     = 1000
	maxAuditText = 300 // bytes
)

func (c Audit) apply(m *Machine) (Outcome, error) {
	m.note(AuditEntry(c))
	return Outcome{}, nil
}

// note adds an entry. An entry that is already there changes nothing, so a command may be sent again.
func (m *Machine) note(e AuditEntry) {
	for _, text := range []*string{&e.User, &e.Action, &e.Subject} {
		*text = cut(*text, maxAuditText)
	}
	if slices.Contains(m.audit, e) {
		return
	}
	// Readers may hold the old list, so this copies it.
	m.audit = append(slices.Clone(m.audit[max(len(m.audit)+1-maxAudit, 0):]), e)
}

// noteAboutJob adds an entry about a job. It makes room as history.add does, so that a flood of jobs does
// not erase what others have done.
func (m *Machine) noteAboutJob(e AuditEntry) {
	if len(m.audit) == maxAudit && e.At.Sub(m.audit[0].At) < protectedFor && !slices.Contains(m.audit, e) {
		i := evictee(m.audit, func(old AuditEntry) (string, int64) { return withoutAddress(old.User), 1 })
		m.audit = slices.Concat(m.audit[:i], m.audit[i+1:])
	}
	m.note(e)
}

// Audit returns the granted requests, the latest last. The returned list never changes.
func (m *Machine) Audit() []AuditEntry { return m.audit }
