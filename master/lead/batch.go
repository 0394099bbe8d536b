package lead

import (
	"time"

	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// Each entry of the log costs every master a write to its disk, which is more than a short task computes. So the
// results of a stage's tasks wait for each other, and the plan of the next stages joins the last of them.
const (
	// commitDelay is how long the result of a task may wait for others. Its slot is free meanwhile.
	commitDelay = 25 * time.Millisecond
	// maxDelayedCommits is the number of results that are worth an entry by themselves.
	maxDelayedCommits = 256
	// maxPlannedAhead limits the stages, tasks and splits of a job that is planned on the Coordinator's goroutine.
	maxPlannedAhead = 2048
)

// PrepareBatch precedes the application of all commands that wait. The Host calls it only while no others are under
// way. The result is the time until which it should hold them back, unless more are proposed. If that is zero,
// PrepareBatch may have proposed more commands, which must follow these directly.
func (l *Coordinator) PrepareBatch(now time.Time, p *planlog.Planner, commands []state.Command) (due time.Time) {
	byJob := map[string][]state.Commit{}
	for _, c := range commands {
		commit, isCommit := c.(state.Commit)
		if !isCommit {
			return time.Time{}
		}
		byJob[commit.Attempt.Job] = append(byJob[commit.Attempt.Job], commit)
	}
	var foreseen []*state.Job
	isAwaited := false
	l.host.Read(func(m *state.Machine) {
		for _, id := range sorted(byJob) {
			if s := m.Job(id); s == nil || s.Status.Ended() {
				isAwaited = true
			} else if mayCompleteStage(s, byJob[id]) {
				isAwaited = true
				if isQuicklyPlanned(s) {
					foreseen = append(foreseen, m.Foresee(s, byJob[id]))
				}
			}
		}
	})
	for _, s := range foreseen {
		l.planAhead(now, p, s)
	}
	due = commands[0].(state.Commit).At.Add(commitDelay)
	if isAwaited || len(commands) >= maxDelayedCommits || !now.Before(due) {
		return time.Time{}
	}
	return due
}

// mayCompleteStage reports whether there are as many commits for some stage as it lacks.
func mayCompleteStage(j *state.Job, commits []state.Commit) bool {
	counts := map[int]int{}
	for _, c := range commits {
		counts[c.Attempt.Stage]++
	}
	for _, s := range j.Stages {
		if n := counts[s.ID]; n > 0 && s.Committed+n >= s.Len() {
			return true
		}
	}
	return false
}

func isQuicklyPlanned(j *state.Job) bool {
	size := len(j.Stages) + j.CountSplits()
	for _, s := range j.Stages {
		size += s.Len()
	}
	return size <= maxPlannedAhead
}

// planAhead proposes the plan for the snapshot that a job is about to have. If that has no effect, Advance plans again.
func (l *Coordinator) planAhead(now time.Time, p *planlog.Planner, foreseen *state.Job) {
	j := l.jobs[foreseen.ID]
	if j == nil || j.actionRunning || foreseen.NextAction != state.ActionPlan {
		return
	}
	if next, isPlan := p.Next(foreseen, now).(state.Plan); isPlan {
		j.actionRunning = true
		l.host.Propose(next, func(time.Time, state.Outcome, error) { j.actionRunning = false })
	}
}
