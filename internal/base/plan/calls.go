package plan

import "slices"

// Calls describes an exchange whose readers call a function that waits for a service. Each of its partitions is one task. These tasks all
// run at once and fill no slot, and none gets a speculative attempt.
type Calls struct {
	// Concurrency is the most calls that all tasks together have in flight.
	Concurrency int `json:"concurrency"`
	// Saved is the directory or the store's prefix that has the operator's saved results. It is empty if none are saved.
	Saved string `json:"saved,omitempty"`
}

// The limits of Calls.Concurrency, and of the partitions of its exchange.
const (
	MaxConcurrency = 100_000
	MaxCallTasks   = 1024
)

// MakesCalls reports whether the tasks of a stage wait for a service: see Calls.
func (s *Stage) MakesCalls(g *Graph) bool { return g.Nodes[s.Root].Calls != nil }

// HasCalls reports whether the graph has an operator that waits for a service.
func (g *Graph) HasCalls() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Calls != nil })
}

// CallCounts counts the requests of an operator that waits for a service. Each record is one request, however the records are batched. Once
// its task has finished, it is one of Done, Reused and Failed.
type CallCounts struct {
	Done   int64 `json:"done"`   // answered by a call
	Reused int64 `json:"reused"` // answered by a saved result, or by the call for an equal request
	Failed int64 `json:"failed"` // for good
	// Started counts calls, each of which has one request or a batch. Retried counts those of them that repeat a call after an error, and
	// InFlight those that are under way.
	Started  int64 `json:"started"`
	Retried  int64 `json:"retried"`
	InFlight int64 `json:"in_flight"`
	// LimitWaitNanos is how long calls have waited for rate limits and for the pauses that the service asked for, added up.
	LimitWaitNanos int64 `json:"limit_wait_nanos"`
}

// Add adds the counts of o.
func (c *CallCounts) Add(o CallCounts) { c.addTimes(o, 1) }

func (c *CallCounts) addTimes(o CallCounts, sign int64) {
	c.Done += sign * o.Done
	c.Reused += sign * o.Reused
	c.Failed += sign * o.Failed
	c.Started += sign * o.Started
	c.Retried += sign * o.Retried
	c.InFlight += sign * o.InFlight
	c.LimitWaitNanos += sign * o.LimitWaitNanos
}
