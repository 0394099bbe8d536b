package sim

import (
	"slices"
	"time"

	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
)

// executor is a job's process on a worker, as far as rate limits go: the real ratelimit.Gate, and the agent that relays for it.
type executor struct {
	agent     *agent
	job       *assigned
	gate      *ratelimit.Gate
	flushing  bool
	receiving *grant // the message that the gate is handling

	// The gate takes the leader's clock to be behind by this much, at most: see package ratelimit.
	lag   time.Duration
	heard time.Duration // when lag was set; zero before a leader's first grant
}

// The numbers of package ratelimit.
const (
	lagDrift  = 100
	maxMisses = 3
)

// executorOf returns the executor of a job, which it starts if there is none.
func (a *agent) executorOf(j *assigned) *executor {
	if j.executor == nil {
		j.executor = &executor{agent: a, job: j, gate: ratelimit.NewGate(a.world.rand.Uint64())}
		j.executor.receive(ratelimit.Grants{Pauses: a.pauses.List(a.clock())})
	}
	return j.executor
}

func (a *agent) clock() time.Time { return beginning.Add(a.world.now) }

// dropExecutor withdraws the requests of a job's executor that was killed, unless the job has attempts that go on.
func (a *agent) dropExecutor(j *assigned) {
	if j.executor != nil && !slices.ContainsFunc(a.attempts, func(t *attempt) bool { return t.job == j }) {
		j.executor = nil
		a.request(&api.RateRequests{Job: j.id, WithdrawAll: true})
	}
}

func (a *agent) request(m *api.RateRequests) {
	if a.link.welcomed {
		a.link.end.send(&api.WorkerMessage{Message: &api.WorkerMessage_Rates{Rates: m}})
	}
}

// relay passes a message on to the executors that it is for.
func (a *agent) relay(m *api.RateGrants) {
	grants := m.Plain()
	a.pauses.Add(a.clock(), grants.Pauses...)
	a.world.service.told(a, grants.Pauses)
	for _, j := range a.jobs {
		if x := j.executor; x != nil && (m.GetJob() == "" || m.GetJob() == j.id) {
			x.receiving = a.world.service.grants[m]
			x.receive(grants)
		}
	}
}

func (x *executor) receive(m ratelimit.Grants) {
	now := x.agent.world.now
	x.gate.Receive(x.agent.clock(), m)
	if m.Resend {
		x.heard = 0
	}
	if g := x.receiving; g != nil {
		if g.lag = now - g.sent; x.heard > 0 && !g.repeated {
			g.lag = min(g.lag, x.lag+(now-x.heard)/lagDrift)
		}
		x.lag, x.heard, x.receiving = g.lag, now, nil
	}
	x.flush()
}

func (x *executor) try(c *ratelimit.Call) bool {
	defer x.flush()
	return x.gate.Try(x.agent.clock(), c)
}

func (x *executor) pause(p ratelimit.Pause) {
	x.agent.world.service.refused(x, p)
	x.gate.Pause(x.agent.clock(), p)
	x.flush()
}

// flush soon sends what the gate has to say.
func (x *executor) flush() {
	if x.flushing {
		return
	}
	x.flushing = true
	x.agent.process.after(x.agent.world.between(0, 2*time.Millisecond), func() {
		x.flushing = false
		if m := x.gate.Take(x.agent.clock()); m.Len() > 0 && x.job.executor == x && x.agent.job(x.job.id) == x.job {
			x.agent.request(api.RateRequestsOf(x.job.id, m))
		}
	})
}
