package lead

import (
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// usage is what a job has used, from the heartbeats of this term. Workers report totals, so a new leader misses only the workers that have gone.
type usage struct {
	total    state.Usage
	byWorker map[string]state.Usage // the latest CPU time, and the highest peak
}

// observeUsage handles what a worker reports about its jobs.
func (l *Coordinator) observeUsage(w *worker, reports []*api.JobUsage) {
	for _, m := range reports {
		if j := l.jobs[m.GetJob()]; j != nil {
			j.usage.observe(w.id, state.Usage{CPU: time.Duration(m.GetCpuNanos()), PeakBytes: m.GetPeakBytes()})
		}
	}
}

func (u *usage) observe(worker string, now state.Usage) {
	before := u.byWorker[worker]
	if now.CPU < before.CPU { // the worker has restarted, or released the job in between
		before.CPU = 0
	}
	now.PeakBytes = max(now.PeakBytes, before.PeakBytes)
	u.total.CPU += now.CPU - before.CPU
	u.total.PeakBytes += now.PeakBytes - before.PeakBytes
	u.byWorker[worker] = now
}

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
