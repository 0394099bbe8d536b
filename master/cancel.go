package master

import (
	"context"
	"fmt"
	"time"

	"fletch/fault"
	"fletch/master/state"
)

// rollbackWait is how long a request to cancel a job waits for the running try of its commit.
const rollbackWait = 4 * time.Second

// cancelCommit cancels a job if its commit rolls back. The state has refused the request with the error refused.
func (l *leader) cancelCommit(ctx context.Context, c state.Cancel, refused error) error {
	var taken bool
	if err := l.do(ctx, func() { taken = l.lead.CancelCommit(c) }); err != nil {
		return err
	}
	late := time.After(rollbackWait)
	for {
		changed := l.replica.Changed()
		j := l.replica.Job(c.Job)
		switch {
		case j != nil && j.Shown() == state.Cancelled:
			return nil
		case j == nil || !taken:
			return refused
		case j.Status == state.Succeeded:
			return fault.WithClass(fault.Fenced, fmt.Errorf("it is too late to cancel job %s: its outputs are published", c.Job))
		case j.Status.Ended():
			return fault.WithClass(fault.Fenced, fmt.Errorf("job %s has failed: %s", c.Job, j.Failure.Message))
		}
		select {
		case <-changed:
		case <-late:
			return fault.WithClass(fault.Fenced, fmt.Errorf("the commit of job %s is decided, and under way: the job is cancelled only if it rolls back", c.Job))
		case <-l.ctx.Done():
			return l.notLeader()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
