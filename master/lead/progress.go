package lead

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/master/state"
)

// stalledAfter is how long a job may make no progress before an event says so. The time doubles with each event.
const stalledAfter = 2 * time.Minute

// progress is how far a job has got.
type progress struct {
	mark      mark
	since     time.Time // when it last made progress
	noteAfter time.Duration
}

// mark changes whenever a job makes progress.
type mark struct {
	committed   int
	next        state.Action
	rows, bytes int64           // of the running attempts
	calls       plan.CallCounts // likewise; without InFlight
}

// watchJob ends a job at its deadline, and releases the plans that it has read. If a job makes no progress, it notes what the job waits for.
func (l *Coordinator) watchJob(now time.Time, j *job) {
	s := j.state
	if s.Status.Ended() {
		return
	}
	if j.late(now) && !s.Decided && !j.expiring {
		j.expiring = true
		expire := state.Expire{Job: s.ID, At: now, Running: l.Unfinished(s.ID), Counters: l.Counters(s.ID)}
		l.host.Propose(expire, func(time.Time, state.Outcome, error) { j.expiring = false })
	}
	l.announce(now, j, j.outages.Tick(now))
	l.releasePlans(j)
	l.watchNeeds(now, j)
	m := mark{next: s.NextAction}
	for _, stage := range s.Stages {
		m.committed += stage.EarlierTasks + stage.Committed
	}
	limited := j.heldBack && l.RunningAttempts() > 0 // a queue is no stall
	for id := range l.scheduler.Attempts(s.ID) {
		if a := l.running[id]; a != nil {
			m.rows += a.rows
			m.bytes += a.bytes + a.fileBytes
			m.calls.Add(a.calls)
			limited = limited || j.callsIn(id.Stage) && a.waitsToCall()
		}
	}
	m.calls.InFlight = 0
	p := &j.progress
	if m != p.mark || limited || p.since.IsZero() {
		*p = progress{mark: m, since: now, noteAfter: stalledAfter}
		return
	}
	if still := now.Sub(p.since); still >= p.noteAfter {
		p.noteAfter = 2 * still
		l.note(s.ID, now, fmt.Sprintf("no progress for %v: %s", still.Round(time.Second), l.waits(j)))
	}
}

// waitsToCall reports whether an attempt of a stage with calls has open requests but no call in flight. It then waits for a rate limit, or for
// the end of a pause, either of which can take hours.
func (a *attempt) waitsToCall() bool {
	c := &a.calls
	return a.worker.connection != nil && c.InFlight == 0 && c.Done+c.Reused+c.Failed < a.rows
}

// Waits returns what a blocked job waits for, or "" if the job is not blocked.
func (l *Coordinator) Waits(id string) string {
	j := l.jobs[id]
	if j == nil || j.state.Status.Ended() || j.outages.Waits() == "" && l.whyRolledBack(j) == "" && l.whyUnmet(j) == "" && (l.acting(j) || l.hasAttempts(id)) {
		return ""
	}
	return l.waits(j)
}

// acting reports whether a job is busy with its next action, and does not wait for a worker or for other jobs.
func (l *Coordinator) acting(j *job) bool {
	return !j.heldBack && j.state.NextAction != state.NoAction && !slices.ContainsFunc(l.steps, func(s *step) bool {
		return s.job == j && !s.done && len(s.tries) == 0 && !l.hasConnected(func(w *worker) bool { return l.canPerform(s, w.connection.hello) })
	})
}

// whyRolledBack says why a step of the job has to be tried again, if its latest try has rolled back. Otherwise it returns "".
func (l *Coordinator) whyRolledBack(j *job) string {
	for _, s := range l.steps {
		if s.job == j && !s.done && s.last.result.GetRolledBack() {
			return s.explain(s.last)
		}
	}
	return ""
}

// hasAttempts reports whether a job has running attempts.
func (l *Coordinator) hasAttempts(job string) bool {
	for range l.scheduler.Attempts(job) {
		return true
	}
	return false
}

// waits says what a job waits for.
func (l *Coordinator) waits(j *job) string {
	var gone []string
	for id, w := range l.workers {
		if w.connection == nil {
			gone = append(gone, id)
		}
	}
	switch {
	case j.outages.Waits() != "":
		return j.outages.Waits()
	case l.whyRolledBack(j) != "":
		return l.whyRolledBack(j)
	case j.state.Decided && l.acting(j):
		return "its outputs are being published"
	case l.acting(j) || j.replanning:
		return "it is being planned"
	case l.whyUnmet(j) != "":
		return l.whyUnmet(j)
	case l.hasAttempts(j.state.ID):
		return l.describeRunning(j.state.ID)
	case l.Connected() == 0 && len(gone) > 0:
		return "no worker is connected, these are gone: " + strings.Join(firstSorted(gone, maxNamed), ", ")
	case l.Connected() == 0:
		return "no worker is connected: start some (fletch worker, fletch cluster up)"
	case l.slots() == 0:
		return "all workers are leaving or suspended: start others"
	case j.behind != nil && j.behind.unmet != "":
		return fmt.Sprintf("it needs the same worker as job %s, whose %s", j.behind.state.ID, j.behind.unmet)
	case l.atSlotLimit(j):
		return l.whyAtSlotLimit(j)
	case j.heldBack:
		return l.whyHeldBack()
	case l.whyNoWorker(j) != "":
		return l.whyNoWorker(j)
	case l.whyUnplaced(j) != "":
		return l.whyUnplaced(j)
	case l.scheduler.Filled() >= l.sharedSlots():
		return fmt.Sprintf("other jobs use all %s", units.Plural(l.sharedSlots(), "slot"))
	}
	return "a failed task runs again in a moment, or some workers have not reported yet"
}

// maxNamed is how many things of one kind a message names.
const maxNamed = 5

// describeRunning names the running attempts of a job.
func (l *Coordinator) describeRunning(job string) string {
	var names []string
	var inFlight int64
	for _, w := range sorted(l.workers) {
		for id, a := range l.workers[w].running {
			if id.Job == job {
				names = append(names, a.name+" on "+w)
				inFlight += a.calls.InFlight
			}
		}
	}
	attempts, named := units.Plural(len(names), "attempt"), strings.Join(firstSorted(names, maxNamed), ", ")
	if inFlight > 0 {
		return fmt.Sprintf("%s in flight without an answer, and %s running: %s", units.Plural(inFlight, "call"), attempts, named)
	}
	return fmt.Sprintf("%s running without finishing a record: %s", attempts, named)
}
