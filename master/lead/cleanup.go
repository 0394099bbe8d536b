package lead

import (
	"errors"
	"slices"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// Invariants of the clean-up:
//
//  1. Except for unstage, which precedes all attempts, it is ordered only after the state has the job's end.
//     No leader orders a commit after that, so it removes nothing that one still needs.
//  2. The state marks the job as having leftovers until state.Cleaned, which is proposed after the step has succeeded or was given up. So a
//     new leader repeats an unfinished clean-up. Only job.untidy is not replicated: what repeated commits have left may then stay.
//  3. It waits for the job's begin step and attempts only so that they leave nothing behind, and only for stopTimeout. What they stage later
//     is never committed.

// cleanupPatience is how long what a job has staged is tried to be removed.
const cleanupPatience = 24 * time.Hour

// directoryWait is how long a submission waits for the clean-up of its checkpoint directory or its record, which may hang or find no worker.
const directoryWait = 25 * time.Second

// stopSteps cancels the steps of a job that has ended. It reports whether the clean-up has to wait, for work that could stage something after it.
func (l *Coordinator) stopSteps(now time.Time, j *job) (wait bool) {
	if j.ended.IsZero() {
		j.ended = now
		for _, h := range j.held {
			l.acknowledge(h.attempt, refused, true)
		}
		j.held = nil
	}
	for _, s := range l.steps {
		if s.job == j {
			s.cancel(now)
			wait = wait || s.order.GetKind() == api.Step_BEGIN && len(s.tries) > 0
		}
	}
	if writesLate(j.state) {
		wait = wait || !l.graceOver()
		for id, a := range l.running {
			wait = wait || id.Job == j.state.ID && a.worker.connection != nil
		}
	}
	return wait && now.Sub(j.ended) < stopTimeout
}

// writesLate reports whether an attempt of an ended job could leave something behind after the clean-up. Parts of files can't be written once the
// staging directory is gone.
func writesLate(j *state.Job) bool { return j.Graph.HasConnector(plan.Sink) || endsCheckpoints(j) }

// endsCheckpoints reports whether the clean-up of an ended job removes or rewrites the record in its checkpoint directory.
func endsCheckpoints(j *state.Job) bool {
	return j.Graph.Checkpoints != nil && (j.Status == state.Succeeded || !j.Graph.Resumable())
}

// awaitsCleanUp reports whether a step is the listing of a job whose checkpoint directory or record is still being cleaned up for an earlier
// one. It would take that job's outputs for its own, or watch its lease.
func (l *Coordinator) awaitsCleanUp(now time.Time, s *step) bool {
	g := s.job.state.Graph
	if s.order.GetKind() != api.Step_LIST || g.Checkpoints == nil && !g.KeepsRecord() || l.Connected() == 0 || now.Sub(s.created) >= directoryWait {
		return false
	}
	var ended []*state.Job
	l.host.Read(func(m *state.Machine) { ended = m.Leftovers() })
	return slices.ContainsFunc(ended, func(j *state.Job) bool {
		return sameRecord(g, j.Graph) || g.Checkpoints != nil && endsCheckpoints(j) && j.Graph.Checkpoints.Dir == g.Checkpoints.Dir
	})
}

// cleanUp removes what an ended job has staged. Until then the workers keep hiding it from other jobs.
func (l *Coordinator) cleanUp(now time.Time, j *job) {
	id := j.state.ID
	cleaned := func() {
		l.host.Propose(state.Cleaned{Job: id}, func(time.Time, state.Outcome, error) { delete(l.cleaning, id) })
	}
	if l.cleaning[id] = j; j.unstaged {
		cleaned()
		return
	}
	j.staging = nil
	l.sendStaging(j)
	s := &step{job: j, order: &api.Step{Kind: api.Step_CLEAN_UP}, patience: cleanupPatience, idle: forever}
	// A worker that sees no staging directory may lack its file system, so one with other mounts is asked as well.
	s.allows = func(w *worker) bool {
		for asked := range s.cycle.asked {
			if errors.Is(s.cycle.best.err, errUnseen) && asked.mounts == w.mounts {
				return false
			}
		}
		return true
	}
	s.then = func(_ time.Time, o stepEnd) {
		if o.err != nil && !errors.Is(o.err, errUnseen) {
			l.config.Log.Warn("could not remove all that a job has staged", "job", id, "error", o.err)
		}
		l.dismiss(j)
		j.staging = nil
		cleaned()
	}
	l.perform(now, s)
}

// Cleaning reports whether the clean-up of an ended job will probably end soon: a worker is there, and no cycle has failed.
func (l *Coordinator) Cleaning(id string) bool {
	var j *state.Job
	l.host.Read(func(s *state.Machine) { j = s.Job(id) })
	return j != nil && j.Leftovers && l.Connected() > 0 && !slices.ContainsFunc(l.steps, func(s *step) bool { return s.job == l.cleaning[id] && s.cycles > 0 })
}
