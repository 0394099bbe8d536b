package worker

import (
	"time"

	"fletch/api"
)

// One part of the worker's memory is for outputs, which are counted before they are written. Tasks get what they have asked for, which the
// leader limits. The rest is divided among users by their weights, and then equally among each user's executors that run tasks. An executor
// promises its attempts less than its share: see package executor. The agent, idle executors and those that only perform steps are not included.

const (
	// blockShare is the fraction of the memory that is for outputs. It is not divided among users, because an output that does not fit goes to
	// a file, which the kernel caches.
	blockShare = 4
	// leastShareBytes lets an executor make progress however many its user has.
	leastShareBytes = 16 << 20
)

// blockBytes returns the memory for outputs.
func (c *Config) blockBytes() int64 { return c.MemoryBytes / blockShare }

// aloneBytes returns the share of a worker's only executor.
func (c *Config) aloneBytes() int64 { return c.MemoryBytes - c.blockBytes() }

// shares is a division of the executors' memory.
type shares struct {
	bytes   int64 // without what tasks have asked for
	weights int64 // of all users
	users   map[string]userShare
}

type userShare struct{ weight, executors int64 }

// divide divides the memory among the executors for which counts is true.
func (a *agent) divide(counts func(*child) bool) shares {
	s := shares{bytes: a.config.aloneBytes(), users: map[string]userShare{}}
	for c := range a.children {
		if counts(c) {
			u := s.users[c.user()]
			s.users[c.user()] = userShare{max(u.weight, int64(c.job.order.GetWeight()), 1), u.executors + 1}
			s.bytes -= c.job.askedBytes()
		}
	}
	for _, u := range s.users {
		s.weights += u.weight
	}
	return s
}

// ofUser returns the share of all executors of a user. One who has no part in the division gets what a newcomer would.
func (s shares) ofUser(name string) int64 {
	if u, ok := s.users[name]; ok {
		return s.bytes / s.weights * u.weight
	}
	return s.bytes / (s.weights + 1)
}

// of returns the share of an executor.
func (s shares) of(c *child) int64 {
	return max(s.ofUser(c.user())/max(s.users[c.user()].executors, 1), leastShareBytes)
}

func (c *child) user() string { return c.job.order.GetUser() }

// hasShare reports whether an executor runs tasks, and will keep its memory for a while. Printing its stacks may take long.
func (a *agent) hasShare(c *child) bool {
	return c.stages && (c.killReason == nil || !c.dumping.IsZero()) && (!c.job.canLoseExecutor() || time.Since(c.job.lastEnd) < a.config.waits.idle)
}

// canLoseExecutor reports whether ending the job's executor costs only the start of another. One that has performed a step may hold a
// connector's plan.
func (j *job) canLoseExecutor() bool {
	return len(j.attempts) == 0 && (j.child.unused || !j.stepsNeedPlugin())
}

// askedBytes returns what the job's attempts have asked for, besides the engine's memory.
func (j *job) askedBytes() (total int64) {
	for _, t := range j.attempts {
		total += t.order.GetMemoryBytes()
	}
	return total
}

// share tells executors their limits if these have changed.
func (a *agent) share() {
	s := a.divide(a.hasShare)
	for c := range a.children {
		if c.job == nil || c.killReason != nil {
			continue
		}
		limit, asked := s.of(c), c.job.askedBytes()
		if limit == c.limit && asked == c.asked {
			continue
		}
		if limit+asked < c.allowed() && c.excess(c.allowed()) <= 0 { // or a stream of other jobs would extend its time for ever
			c.lowered = time.Now()
		}
		c.limit, c.asked = limit, asked
		c.send(&api.AgentMessage{Message: &api.AgentMessage_Limits{Limits: a.limitsOf(c)}})
	}
}

// allowed returns how much memory an executor may use.
func (c *child) allowed() int64 { return c.limit + c.asked }

func (a *agent) limitsOf(c *child) *api.SetLimits {
	return &api.SetLimits{MemoryBytes: c.limit, TaskBytes: c.asked, AloneBytes: a.config.aloneBytes()}
}
