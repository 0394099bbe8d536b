package state

import "strings"

// Quota is what a user may have. A limit of zero is none, except for MaxPriority.
type Quota struct {
	Weight         int // at least 1: the user's share is proportional to it
	MaxPriority    int
	MaxJobs        int // that have not ended
	MaxSlots       int
	MaxUploadBytes int64
	MaxDiskBytes   int64 // on all workers together
}

// Quota returns the quota of a user.
func (m *Machine) Quota(string) Quota { return Quota{Weight: 1, MaxPriority: MaxPriority} }

// Owner returns the name of the job's user, without the address from which the job came.
func (j *Job) Owner() string {
	if end := strings.LastIndex(j.User, " from "); end > 0 { // the name may have these words, too
		return j.User[:end]
	}
	return j.User
}
