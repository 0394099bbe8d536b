package exec

import (
	"sync/atomic"

	"fletch/engine/plan"
)

// CallProgress is a plan.CallCounts that many goroutines change.
type CallProgress struct {
	Done, Reused, Failed, Started, Retried, InFlight, LimitWaitNanos atomic.Int64
}

// Load returns the current counts.
func (p *CallProgress) Load() plan.CallCounts {
	return plan.CallCounts{
		Done: p.Done.Load(), Reused: p.Reused.Load(), Failed: p.Failed.Load(), Retried: p.Retried.Load(), InFlight: p.InFlight.Load(),
		Started: p.Started.Load(), LimitWaitNanos: p.LimitWaitNanos.Load(),
	}
}
