package lead

import (
	"time"

	"fletch/api"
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
