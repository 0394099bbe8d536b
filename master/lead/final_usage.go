package lead

import "fletch/master/state"

// Usage returns what a job that has not ended has used so far.
func (l *Coordinator) Usage(job string) state.Usage {
	if j := l.jobs[job]; j != nil {
		return j.usage.total
	}
	return state.Usage{}
}

// FinalUsage returns what to record before a command that fails or cancels a job. For other commands, its usage is zero.
func (l *Coordinator) FinalUsage(c state.Command) state.Used {
	var job string
	switch c := c.(type) {
	case state.Abort:
		job = c.Job
	case state.Cancel:
		job = c.Job
	case state.Expire:
		job = c.Job
	case state.Fail:
		if j := l.jobs[c.Attempt.Job]; j != nil && c.Ends(j.state) {
			job = c.Attempt.Job
		}
	default: // New proposes notes before the host has a Coordinator
		return state.Used{}
	}
	return state.Used{Job: job, Usage: l.Usage(job)}
}
