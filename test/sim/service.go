package sim

import (
	"slices"
	"time"

	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
)

// service is what jobs call. It checks each call against limits, pauses and earlier calls.
type service struct {
	world  *world
	grants map[*api.RateGrants]*grant
	starts map[series][]start
	pauses map[ratelimit.Bucket][]*pause
}

// grant is a message that grants calls.
type grant struct {
	term     uint64
	deposed  bool // a later term had begun when it was sent
	sent     time.Duration
	repeated bool          // one of its calls has missed maxMisses grants
	lag      time.Duration // see executor
}

// series are the calls that keep to a limit together: those of a bucket, except that each deposed leader is on its own.
type series struct {
	bucket  ratelimit.Bucket
	deposed uint64 // the term; zero for all other grants
}

type start struct {
	at, cost time.Duration
	grant    *grant
}

// pause is a pause that the service has asked for.
type pause struct {
	from, until time.Duration
	executor    *executor // that was asked; nil if the pause is that of agent
	agent       *agent    // that has heard of it
}

// pauseTravel is how long a pause takes to reach all executors while nothing is wrong.
const pauseTravel = 5 * time.Millisecond

// lookBack is how many earlier calls of a bucket each call is compared with.
const lookBack = 100

func newService(w *world) *service {
	return &service{world: w, grants: map[*api.RateGrants]*grant{}, starts: map[series][]start{}, pauses: map[ratelimit.Bucket][]*pause{}}
}

// granted records a message that a leader sends.
func (s *service) granted(r *leaderTerm, m *api.RateGrants) {
	if len(m.GetIds()) > 0 {
		s.grants[m] = &grant{term: r.term, deposed: r.term < s.world.latestTerm, sent: s.world.now}
	}
}

// refused records that an executor was asked for a pause.
func (s *service) refused(x *executor, p ratelimit.Pause) {
	s.world.stats.Pauses++
	s.pauses[p.Bucket] = append(s.pauses[p.Bucket], &pause{from: s.world.now, until: s.world.now + p.For, executor: x})
}

// told records that an agent has heard of pauses.
func (s *service) told(a *agent, pauses []ratelimit.Pause) {
	for _, p := range pauses {
		s.pauses[p.Bucket] = append(s.pauses[p.Bucket], &pause{until: s.world.now + p.For, agent: a})
	}
}

// called checks a call that starts.
func (s *service) called(c *caller, q request, charges []ratelimit.Charge, g *grant) {
	w, t := s.world, c.attempt
	w.stats.Calls++
	w.happened(t.agent.id, "calls", t.name)
	for _, charge := range charges {
		s.checkPauses(c, charge.Bucket)
		if charge.Cost > 0 {
			s.checkLimit(t, charge, g)
		}
	}
	if before := c.operator.callers[q]; before != nil {
		w.stats.Repeats++
		// A leader knows nothing of a worker that is still with another one. attemptChecker.orderedCalls checks those that it knows.
		if !before.unfinished() && !before.abandoned() && !t.abandoned() && before.id.Term == t.id.Term {
			w.violated(callsOnce, "%s repeats a call of %s, which was neither lost nor stopped", t.name, before.name)
		}
	}
	c.operator.callers[q] = t
}

func (s *service) checkPauses(c *caller, b ratelimit.Bucket) {
	w := s.world
	s.pauses[b] = slices.DeleteFunc(s.pauses[b], func(p *pause) bool { return p.until <= w.now })
	for _, p := range s.pauses[b] {
		calm := !w.troubled && w.stats.Terms == 1 && p.executor != nil && w.now > p.from+pauseTravel
		if p.executor == c.executor || p.agent == c.attempt.agent || calm {
			w.violated(pausesKept, "%s starts a call %v before the end of a pause", c.attempt.name, p.until-w.now)
		}
	}
}

// checkLimit checks the intervals that end with a call.
func (s *service) checkLimit(t *attempt, c ratelimit.Charge, g *grant) {
	w, key := s.world, series{bucket: c.Bucket}
	if g.deposed {
		key.deposed = g.term
	}
	s.starts[key] = append(s.starts[key][max(len(s.starts[key])-lookBack, 0):], start{w.now, c.Cost, g})
	var sum, most, lag time.Duration
	least := c.Cost
	var terms []uint64
	for _, first := range slices.Backward(s.starts[key]) {
		sum, most, least, lag = sum+first.cost, max(most, first.cost), min(least, first.cost), max(lag, first.grant.lag)
		if !slices.Contains(terms, first.grant.term) {
			terms = append(terms, first.grant.term)
		}
		if allowed := w.now - first.at + most + ratelimit.Tolerance + lag + time.Duration(len(terms)-1)*(most-least); sum > allowed {
			w.violated(limitsKept, "with a call of %s, those of the last %v cost %v: allowed is %v", t.name, w.now-first.at, sum, allowed)
		}
	}
}
