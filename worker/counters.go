package worker

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
)

// countersEvery is how often heartbeats carry the counters of an attempt at most. They repeat counters that have not
// changed, because a new leader does not know them.
const countersEvery = 400 * time.Millisecond

// noteCounters keeps what an executor has reported about the counters of its attempts.
func (a *agent) noteCounters(c *child, reports []*api.AttemptCounters) {
	for _, m := range reports {
		if t := a.attempts[m.GetAttempt()]; t != nil && t.job.child == c {
			t.counted = &api.AttemptCounters{Attempt: t.name, Counters: m.Checked()}
		}
	}
}

// dueCounters returns the counters for a heartbeat. If not all fit, those that have waited longest come first.
func (a *agent) dueCounters(now time.Time) (counted []*api.AttemptCounters) {
	var due []*attempt
	for _, t := range a.attempts {
		if t.counted != nil && now.Sub(t.sentAt) >= countersEvery {
			due = append(due, t)
		}
	}
	slices.SortFunc(due, func(x, y *attempt) int { return x.sentAt.Compare(y.sentAt) })
	size := 0
	for _, t := range due {
		if size > heartbeatBytes {
			break
		}
		t.sentAt = now
		size += proto.Size(t.counted)
		counted = append(counted, t.counted)
	}
	return counted
}
