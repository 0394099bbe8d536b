package master

import (
	"sync"
	"time"
)

// In each refusalPeriod, up to maxRefusals different reasons are logged.
const (
	refusalPeriod = time.Minute
	maxRefusals   = 100
)

// refusals keeps refused workers from flooding the log: each tries again several times a second. It is safe for concurrent use.
type refusals struct {
	mu     sync.Mutex
	began  time.Time // of the period
	logged map[string]bool
}

// isNew reports whether a reason should be logged.
func (r *refusals) isNew(now time.Time, reason string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.began) >= refusalPeriod {
		r.began, r.logged = now, map[string]bool{}
	}
	if r.logged[reason] || len(r.logged) == maxRefusals {
		return false
	}
	r.logged[reason] = true
	return true
}
