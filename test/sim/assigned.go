package sim

import (
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// assigned is a job that an agent has been told about.
type assigned struct {
	*job
	producers map[int32]*api.ProducersOrder // the latest, by stage
	loaded    time.Duration                 // when its executor is ready; zero if there is none
	executor  *executor                     // nil before its first call
	filesOnly bool                          // its latest order had no plugin
	plans     map[int]int                   // by source, the number of the plan that its executor holds
}

// job returns a job that the agent has been told about, or nil.
func (a *agent) job(id string) *assigned {
	for _, j := range a.jobs {
		if j.id == id {
			return j
		}
	}
	return nil
}

// take takes the description of a job.
func (a *agent) take(m *api.JobOrder) {
	j := a.world.job(m.GetJob())
	if err := j.learn(m); err != nil {
		a.world.violated(noFault, "%s can't read the order for job %s: %v", a.id, j.id, err)
	}
	if a.job(j.id) == nil {
		a.jobs = append(a.jobs, &assigned{job: j, producers: map[int32]*api.ProducersOrder{}})
	}
	a.job(j.id).filesOnly = m.GetPlugin() == ""
}

// endJob forgets a job.
func (a *agent) endJob(id string) {
	j := a.job(id)
	if j == nil {
		return
	}
	a.jobs = slices.DeleteFunc(a.jobs, func(o *assigned) bool { return o == j })
	a.endSteps(j, fault.Cancelled)
	for _, t := range slices.Clone(a.attempts) {
		if t.job == j {
			t.fail(fault.Cancelled, "the job has ended")
		}
	}
	for name, w := range a.held {
		if w.id.Job == id {
			delete(a.held, name)
		}
	}
}
