package lead

import (
	"cmp"
	"context"
	"time"

	"fletch/internal/base/diag/outage"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// observeStores handles what a worker reports about the object stores of its jobs.
func (l *Coordinator) observeStores(now time.Time, w *worker, statuses []*api.StoreStatus) {
	for _, s := range statuses {
		if j := cmp.Or(l.jobs[s.GetJob()], l.drafts[s.GetJob()]); j != nil {
			l.observeStore(now, w, j, s.Plain())
		}
	}
}

// observeStore adds a draft to the state once its store responds with errors. A store that can't be reached may be a wrong endpoint, which has to
// fail the submission.
func (l *Coordinator) observeStore(now time.Time, w *worker, j *job, s outage.Status) {
	events := j.outages.Observe(now, w.id, s)
	if e, waits := j.outages.Waiting(); waits && j.addUnlisted != nil && s.HasHTTPStatus() {
		j.addUnlisted(now, e.Text)
		if len(events) == 0 { // the outage began earlier, and a draft has no events
			l.noteIncident(j.state.ID, now, e.Text, state.OutageIncident(e))
		}
	}
	l.announce(now, j, events)
}

// announce logs the beginnings and ends of outages, and adds them to a job's events.
func (l *Coordinator) announce(now time.Time, j *job, events []outage.Event) {
	for _, e := range events {
		l.config.Log.Log(context.Background(), e.Level, e.Text, "job", j.state.ID)
		l.noteIncident(j.state.ID, now, e.Text, state.OutageIncident(e)) // the state refuses it for a draft
	}
}

// Submitting returns a job that is being submitted, or nil, and what it waits for.
func (l *Coordinator) Submitting(id string) (draft *state.Job, waits string) {
	j := l.drafts[id]
	switch {
	case j == nil:
		return nil, ""
	case !l.acting(j):
		return j.state, "no connected worker can list the job's inputs"
	}
	listing := "a worker is listing the job's inputs and checking its outputs"
	if j.state.Graph.KeepsRecord() {
		listing += ", and waits for the lease of an earlier run to expire if there is one"
	}
	return j.state, cmp.Or(j.outages.Waits(), l.whyRolledBack(j), listing)
}
