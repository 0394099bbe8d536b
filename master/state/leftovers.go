package state

import "slices"

// Cleaned reports that nothing is left of what an ended job has staged, or that the leader has given up on it. The job loses its environment.
type Cleaned struct{ Job string }

func (c Cleaned) apply(m *Machine) (Outcome, error) {
	return m.amend(c.Job, func(j *Job) { j.Leftovers, j.Environment = false, Environment{} }), nil
}

// amend changes a copy of a job that has leftovers, and does nothing for any other job. Observers are not told, because the job's journal has ended.
func (m *Machine) amend(id string, change func(*Job)) Outcome {
	before := m.jobs[id]
	if before == nil || !before.Leftovers {
		return Outcome{Job: before}
	}
	after := *before
	change(&after)
	m.jobs[id], m.history.jobs[slices.Index(m.history.jobs, before)] = &after, &after
	return Outcome{Job: &after}
}

// Leftovers returns the ended jobs that have to be cleaned up, in the order in which they ended.
func (m *Machine) Leftovers() (jobs []*Job) {
	for _, j := range m.history.jobs {
		if j.Leftovers {
			jobs = append(jobs, j)
		}
	}
	return jobs
}
