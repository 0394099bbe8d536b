package outcome

import "time"

const (
	minPause = 100 * time.Millisecond
	// rolledBackPatience is long, because the user sees why the job waits, and can cancel it.
	rolledBackPatience = time.Hour
	// rolledBackPause is short, so that the job continues soon after a lock is released.
	rolledBackPause = 5 * time.Second
)

// Retry schedules the tries of one step whose failures are temporary.
type Retry struct {
	Began    time.Time // of the first try
	MaxPause time.Duration

	blocked time.Duration // from Began to the latest rollback
}

// Failed records a failure. The step is tried again after the pause if any time is left, that is if left is positive.
//
// patience is how long the caller accepts such failures. The time up to the latest rollback does not count against it:
// the sink was working, and the job was waiting for its turn.
func (r *Retry) Failed(now time.Time, patience time.Duration, rolledBack bool) (pause, left time.Duration) {
	spent := now.Sub(r.Began)
	pause = min(max(spent/8, minPause), r.MaxPause)
	if rolledBack {
		r.blocked = spent
		return min(pause, rolledBackPause), max(patience, rolledBackPatience) - spent
	}
	return pause, r.blocked + patience - spent
}
