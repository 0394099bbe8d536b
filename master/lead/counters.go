package lead

import (
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// observeCounters handles what a worker reports about the counters of its running attempts.
func (w *worker) observeCounters(reports []*api.AttemptCounters) {
	for _, m := range reports {
		id, err := state.ParseAttemptID(m.GetAttempt())
		if a := w.running[id]; err == nil && a != nil {
			a.counters = m.Checked()
		}
	}
}

// finalCounters returns the counters in the end of an attempt.
func finalCounters(e *api.AttemptEnded) map[string]int64 {
	if e.GetError() != nil {
		return e.GetCounted().Checked()
	}
	return (&api.AttemptCounters{Counters: e.GetResult().GetCounters()}).Checked()
}

func (a *attempt) counted() state.Counted {
	return state.Counted{Attempt: a.id, Counters: a.counters, Ended: a.deciding}
}

// Counters returns the counters of a job for a command that ends it. They include the running attempts, and others.
func (l *Coordinator) Counters(job string, others ...state.Counted) map[string]int64 {
	var j *state.Job
	l.host.Read(func(m *state.Machine) { j = m.Job(job) })
	if j == nil {
		return nil
	}
	attempts := others
	for id, a := range l.running {
		if id.Job == job {
			attempts = append(attempts, a.counted())
		}
	}
	return j.Counters(attempts...)
}
