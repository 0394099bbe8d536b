package sim

import "fletch/fault"

// plannedFailures are the planned failures of attempts. Any other failure is a bug.
type plannedFailures struct {
	world    *world
	meant    map[string]bool      // by attempt
	failures map[stageAttempt]int // by task, for all attempts at its stage
}

// hangs reports whether an attempt runs until it is stopped. It may if it no longer counts: it fills a slot, so the leader has to stop it.
func (m *plannedFailures) hangs(t *attempt) bool {
	j := m.world.raft.truth.Job(t.id.Job)
	return j.Fence(t.id) != nil && m.world.chance(1, 2)
}

// failure says whether an attempt is to fail, and how. No task fails so often that its job has to.
func (m *plannedFailures) failure(t *attempt) (class fault.Class, fails bool) {
	w := m.world
	if w.luck.failures == 0 || !w.chance(1, w.luck.failures) || !m.mayFail(t) {
		return 0, false
	}
	return pick(w, []fault.Class{fault.Retryable, fault.Interrupted, fault.User}), true
}

// declined records an attempt that a leaving worker does not start. A task may have many of these.
func (m *plannedFailures) declined(name string) { m.meant[name] = true }

// mayFail reports whether an attempt may fail without a reason, which counts against its task.
func (m *plannedFailures) mayFail(t *attempt) bool {
	task := stageAttempt{job: t.id.Job, stage: t.id.Stage, task: t.id.Task}
	m.failures[task]++
	m.meant[t.name] = m.failures[task] <= 2
	return m.meant[t.name]
}
