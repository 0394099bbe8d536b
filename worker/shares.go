package worker

import (
	"time"

	"fletch/internal/cluster/api"
)

// Tasks get what they have asked for, which the leader limits. One part of the remaining memory is for outputs, which are counted before they are
// written. The rest is divided among users by their weights, and then equally among each user's executors that run tasks. An executor
// promises its attempts less than its share: see package executor. The agent, idle executors and those that only perform steps are not included.

const (
	// blockShare is the fraction of the memory that is for outputs. It is not divided among users, because an output that does not fit goes to
	// a file, which the kernel caches.
	blockShare = 4
	// keptShare is the fraction of their part that a user keeps for the engine, however much their tasks have asked for.
	keptShare = 4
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
	asked   int64 // by all tasks
	weights int64 // of all users
	due     int64 // the sum of dueTo
	users   map[string]userShare
}

type userShare struct{ weight, executors, asked int64 }

// divide divides the memory among the executors for which counts is true.
func (a *agent) divide(counts func(*child) bool) shares {
	s := shares{users: map[string]userShare{}}
	for c := range a.children {
		if counts(c) {
			u, asked := s.users[c.user()], c.job.askedBytes()
			weight := max(u.weight, int64(c.job.order.GetWeight()), 1)
			s.users[c.user()] = userShare{weight, u.executors + 1, u.asked + asked}
			s.asked, s.weights = s.asked+asked, s.weights+weight-u.weight
		}
	}
	blocks, _ := a.outputs.used()
	left := a.config.MemoryBytes - s.asked
	s.bytes = max(left-max(left/blockShare, blocks), 0)
	for _, u := range s.users {
		s.due += s.dueTo(u)
	}
	return s
}

// dueTo returns a user's part less what their own tasks have asked for. So other users lose memory only to requests that exceed that part.
func (s shares) dueTo(u userShare) int64 {
	part := (s.bytes + s.asked) / s.weights * u.weight
	return max(part-u.asked, part/keptShare, 1)
}

// ofUser returns the share of all executors of a user. One who has no part in the division gets what a newcomer would.
func (s shares) ofUser(name string) int64 {
	if u, ok := s.users[name]; ok {
		return int64(float64(s.bytes) / float64(s.due) * float64(s.dueTo(u)))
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
	return len(j.attempts) == 0 && (j.child.unused || !j.order.GetGraph().HasConnectorsOrTables())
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
	a.outputs.yielded.Store(s.asked / blockShare)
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
