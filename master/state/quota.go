package state

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"
)

// Quota is what a user may have. A limit of zero is none, except for MaxPriority.
type Quota struct {
	Weight         int // at least 1: the user's share is proportional to it
	MaxPriority    int
	MaxJobs        int // that have not ended
	MaxSlots       int
	MaxUploadBytes int64
	MaxDiskBytes   int64 // on all workers together
}

// QuotaSettings are the fields of a Quota that an administrator has set. The others are nil.
type QuotaSettings struct {
	Weight, MaxPriority, MaxJobs, MaxSlots *int32
	MaxUploadBytes, MaxDiskBytes           *int64
}

const (
	// AllUsers is the name whose settings are the defaults of all users.
	AllUsers = "*"
	// MaxWeight limits Quota.Weight.
	MaxWeight = 1000
	maxQuotas = 10_000
)

// or fills the unset fields from defaults.
func (s QuotaSettings) or(defaults QuotaSettings) QuotaSettings {
	return QuotaSettings{
		cmp.Or(s.Weight, defaults.Weight), cmp.Or(s.MaxPriority, defaults.MaxPriority), cmp.Or(s.MaxJobs, defaults.MaxJobs),
		cmp.Or(s.MaxSlots, defaults.MaxSlots), cmp.Or(s.MaxUploadBytes, defaults.MaxUploadBytes), cmp.Or(s.MaxDiskBytes, defaults.MaxDiskBytes),
	}
}

var unlimited = QuotaSettings{new(int32(1)), new(int32(MaxPriority)), new(int32), new(int32), new(int64), new(int64)}

// EffectiveSettings returns the settings of a user with all defaults filled in. Their values must not be changed.
func (m *Machine) EffectiveSettings(user string) QuotaSettings {
	return m.quotas[user].or(m.quotas[AllUsers]).or(unlimited)
}

// Quota returns the quota of a user.
func (m *Machine) Quota(user string) Quota {
	s := m.EffectiveSettings(user)
	return Quota{int(*s.Weight), int(*s.MaxPriority), int(*s.MaxJobs), int(*s.MaxSlots), *s.MaxUploadBytes, *s.MaxDiskBytes}
}

// Quotas returns what was set, by user. The returned map never changes.
func (m *Machine) Quotas() map[string]QuotaSettings { return m.quotas }

// SetQuota changes the quota of a user, or of AllUsers.
type SetQuota struct {
	User     string
	Settings QuotaSettings // unset fields stay as they are
	Replace  bool          // unset fields return to the defaults instead
	By       string
	At       time.Time
}

// Check returns an error if a name or a value is invalid.
func (c SetQuota) Check() error {
	switch s := c.Settings.or(unlimited); {
	case c.User == "" || len(c.User) > maxUser:
		return fmt.Errorf("the name of a user has 1 to %d bytes", maxUser)
	case *s.Weight < 1 || *s.Weight > MaxWeight:
		return fmt.Errorf("the weight is %d: use 1 to %d", *s.Weight, MaxWeight)
	case *s.MaxPriority < -MaxPriority || *s.MaxPriority > MaxPriority:
		return fmt.Errorf("the highest priority is %d: use %d to %d", *s.MaxPriority, -MaxPriority, MaxPriority)
	case min(*s.MaxJobs, *s.MaxSlots) < 0 || min(*s.MaxUploadBytes, *s.MaxDiskBytes) < 0:
		return errors.New("a limit is negative: use 0 for no limit")
	}
	return nil
}

func (c SetQuota) apply(m *Machine) (Outcome, error) {
	if err := c.Check(); err != nil {
		return Outcome{}, err
	}
	s, action := c.Settings, "reset quota"
	if !c.Replace {
		s, action = s.or(m.quotas[c.User]), "set quota"
	}
	quotas := merged(m.quotas, map[string]QuotaSettings{c.User: s})
	if s == (QuotaSettings{}) {
		delete(quotas, c.User)
	}
	if len(quotas) > max(len(m.quotas), maxQuotas) {
		return Outcome{}, fmt.Errorf("%d users have a quota: reset some", len(m.quotas))
	}
	m.quotas, s = quotas, c.Settings
	subject := c.User + setting("weight", s.Weight) + setting("max-priority", s.MaxPriority) + setting("max-jobs", s.MaxJobs) +
		setting("max-slots", s.MaxSlots) + setting("max-uploads", s.MaxUploadBytes) + setting("max-disk", s.MaxDiskBytes)
	m.note(AuditEntry{User: c.By, Action: action, Subject: subject, At: c.At})
	return Outcome{}, nil
}

// merged returns a new map, in which the later settings of a user replace the earlier ones.
func merged(earlier, later map[string]QuotaSettings) map[string]QuotaSettings {
	all := map[string]QuotaSettings{}
	maps.Copy(all, earlier)
	maps.Copy(all, later)
	return all
}

func setting[N int32 | int64](name string, value *N) string {
	if value == nil {
		return ""
	}
	return fmt.Sprintf(" %s=%d", name, *value)
}

// Owner returns the name of the job's user, without the address from which the job came.
func (j *Job) Owner() string { return withoutAddress(j.User) }

func withoutAddress(user string) string {
	if end := strings.LastIndex(user, " from "); end > 0 { // the name may have these words, too
		return user[:end]
	}
	return user
}
