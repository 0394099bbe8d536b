package worker

import (
	"time"

	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
)

// An agent only relays the messages about rate limits between executors and the leader: see package ratelimit.

// childRates is the state of that relay for one executor.
type childRates struct {
	used    bool // it has sent RateRequests, so its job makes calls, and it needs RateGrants
	queued  int  // entries of its messages since the link's queue was last seen empty
	dropped bool // messages from it or for it are dropped until it is asked to resend
}

// An executor runs a job's code, and the leader may be gone. So what waits in the agent for either of them is capped.
const (
	maxQueuedRates = 2 * ratelimit.MaxRequests // entries of one executor, for the leader
	maxUnread      = 256                       // messages for one executor
)

// requested passes an executor's requests on to the leader.
func (a *agent) requested(c *child, r ratelimit.Requests) {
	if c.job == nil || c.job.ended {
		return
	}
	if !c.rates.used {
		c.rates.used = true
		c.sendRates(api.RateGrantsOf("", ratelimit.Grants{Pauses: a.pauses.List(time.Now())}))
	}
	if a.link.rates.Len() == 0 {
		c.rates.queued = 0
	}
	if c.rates.dropped = c.rates.dropped || c.rates.queued > maxQueuedRates; !c.rates.dropped && r.Len() > 0 {
		c.rates.queued += r.Len()
		a.link.rates.Put(api.RateRequestsOf(c.job.order.GetJob(), r))
	}
}

// granted passes the leader's grants on to their executor, or its pauses to all.
func (a *agent) granted(m *api.RateGrants) {
	if m.GetJob() != "" {
		if j := a.jobs[m.GetJob()]; j != nil && j.child != nil {
			j.child.sendRates(m)
		}
		return
	}
	a.pauses.Add(time.Now(), m.Plain().Pauses...)
	for c := range a.children {
		c.sendRates(m)
	}
}

func (c *child) sendRates(m *api.RateGrants) {
	if c.rates.used && !c.rates.dropped {
		c.rates.dropped = c.out.Put(&api.AgentMessage{Message: &api.AgentMessage_Rates{Rates: m}}) > maxUnread
	}
}

// restartRates begins anew with a leader that has just welcomed the worker, and so has none of its requests.
func (a *agent) restartRates() {
	a.link.rates.Take()
	for c := range a.children {
		a.askToResend(c)
	}
}

// checkRates recovers from dropped messages, once the queues are empty.
func (a *agent) checkRates() {
	for c := range a.children {
		if c.rates.dropped && c.out.Len() == 0 && a.link.rates.Len() == 0 {
			a.withdrawRates(c)
			a.askToResend(c)
		}
	}
}

func (a *agent) askToResend(c *child) {
	c.rates.dropped = false
	c.sendRates(api.RateGrantsOf("", ratelimit.Grants{Resend: true, Pauses: a.pauses.List(time.Now())}))
}

// withdrawRates withdraws all requests of an executor. The leader drops those of an ended job by itself.
func (a *agent) withdrawRates(c *child) {
	if c.rates.used && !c.job.ended {
		a.link.rates.Put(&api.RateRequests{Job: c.job.order.GetJob(), WithdrawAll: true})
	}
}
