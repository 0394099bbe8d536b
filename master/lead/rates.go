package lead

import (
	"time"

	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
)

// Rates handles what an executor asks about rate limits. The next Advance sends the answers.
func (l *Coordinator) Rates(now time.Time, c *Connection, m *api.RateRequests) {
	if c.worker == nil || c.worker.connection != c || l.jobs[m.GetJob()] == nil {
		return // the executor asks again after the worker's next Welcome, unless its job has ended
	}
	from := ratelimit.Source{Worker: c.worker.id, Job: m.GetJob()}
	if m.GetWithdrawAll() {
		l.arbiter.Withdraw(func(s ratelimit.Source) bool { return s == from })
	}
	l.arbiter.Receive(now, from, m.Plain())
}

// grant sends the grants that are due, and the new pauses. It returns when more grants are due, or zero.
func (l *Coordinator) grant(now time.Time) (wake time.Time) {
	pauses, wake := l.arbiter.Advance(now, func(to ratelimit.Source, g ratelimit.Grants) {
		if w := l.workers[to.Worker]; w != nil && w.connection != nil {
			w.connection.send(ratesMessage(to.Job, g))
		}
	})
	if len(pauses) > 0 {
		m := ratesMessage("", ratelimit.Grants{Pauses: pauses})
		for _, id := range sorted(l.workers) {
			if c := l.workers[id].connection; c != nil {
				c.send(m)
			}
		}
	}
	return wake
}

// sendPauses tells a worker that has just connected which buckets are paused.
func (l *Coordinator) sendPauses(now time.Time, c *Connection) {
	if pauses := l.arbiter.Pauses(now); len(pauses) > 0 {
		c.send(ratesMessage("", ratelimit.Grants{Pauses: pauses}))
	}
}

func ratesMessage(job string, g ratelimit.Grants) *api.MasterMessage {
	return &api.MasterMessage{Message: &api.MasterMessage_Rates{Rates: api.RateGrantsOf(job, g)}}
}
