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

// needs returns what the tasks of a stage ask for. The number may come from a worker, so it need not be valid.
func (j *job) needs(stage int) plan.Needs {
	if stage < 0 || stage >= len(j.state.Stages) {
		return plan.Needs{}
	}
	return j.state.Stages[stage].Policy.Needs
}

// watchNeeds adds an event when a job begins to wait for a kind of worker.
func (l *Coordinator) watchNeeds(now time.Time, j *job) {
	why, incident := l.unmetNeed(j)
	if j.stranded = why != "" && !l.hasAttempts(j.state.ID); why != "" && why != j.unmet && !l.expectsWorkers(now) {
		j.unmet = why
		l.noteIncident(j.state.ID, now, why, incident)
	}
}

// expectsWorkers reports whether workers of an earlier leader may still connect. Their labels and memory are unknown until then.
func (l *Coordinator) expectsWorkers(now time.Time) bool {
	return now.Sub(l.began) <= l.config.LostAfter && l.Connected() < len(l.workers)
}

// whyUnmet says which pending tasks of a job no worker can run because of their needs, or returns "".
func (l *Coordinator) whyUnmet(j *job) string {
	why, _ := l.unmetNeed(j)
	return why
}

// unmetNeed is whyUnmet, with an incident if the stage has asked for a kind of worker.
func (l *Coordinator) unmetNeed(j *job) (string, state.Incident) {
	for s := range l.scheduler.Pending(j.state.ID) {
		needs, incident := s.Policy.Needs, state.Incident{Kind: state.WorkerNeeded, Stage: s.ID}
		meets := func(w *worker) bool { return w.kind.Meets(needs) }
		switch {
		case l.hasConnected(func(w *worker) bool {
			return (w.slots() > 0 || w.connection.withheld && w.connection.cutOff == "") && !l.excluded[j.state.ID][w.id] && meets(w)
		}):
		case needs.IsZero() && (l.Connected() == 0 || l.hasConnected(meets)):
		case needs.IsZero():
			return fmt.Sprintf("stage %d asks for no label, but all workers are dedicated: "+
				"start one without --dedicated", s.ID), state.Incident{}
		case l.hasConnected(meets):
			return fmt.Sprintf("stage %d needs a worker with %v, but those are leaving, suspended or can't run the job "+
				"(fletch node list says why)", s.ID, needs), incident
		default:
			return fmt.Sprintf("stage %d needs a worker with %v, and there is none: start one with fletch worker %s",
				s.ID, needs, flagsFor(needs)), incident
		}
	}
	return "", state.Incident{}
}

// flagsFor returns the flags of the smallest worker that meets some needs.
func flagsFor(needs plan.Needs) string {
	var flags []string
	if len(needs.Labels) > 0 {
		flags = append(flags, "--labels "+strings.Join(needs.Labels, ","))
	}
	if mib := (needs.WorkerBytes() + 1<<20 - 1) >> 20; mib > 0 && mib%1024 == 0 {
		flags = append(flags, fmt.Sprintf("--memory %dGiB or more", mib>>10))
	} else if mib > 0 {
		flags = append(flags, fmt.Sprintf("--memory %dMiB or more", mib))
	}
	return strings.Join(flags, " ")
}

// whyUnplaced says which kind of worker pending tasks of a job wait for, or returns "".
func (l *Coordinator) whyUnplaced(j *job) string {
	if why := l.whyUnmet(j); why != "" {
		return why
	}
	for s, n := range l.scheduler.Pending(j.state.ID) {
		if needs := s.Policy.Needs; !needs.IsZero() {
			return fmt.Sprintf("the workers with %v are busy, and stage %d has %s for them", needs, s.ID, units.Plural(n, "task"))
		}
	}
	return ""
}

// sharedSlots returns the slots that are filled, or that any task could fill.
func (l *Coordinator) sharedSlots() (n int) {
	for _, w := range l.workers {
		if w.kind.Dedicated {
			n += min(w.slots(), l.busySlots(w.running))
		} else {
			n += w.slots()
		}
	}
	return n
}

// wouldStrand reports whether a job has the needs for which a stranded one waits.
func (l *Coordinator) wouldStrand(j, stranded *job) bool {
	for waiting := range l.scheduler.Pending(stranded.state.ID) {
		for _, s := range j.state.Stages {
			if n, m := s.Policy.Needs, waiting.Policy.Needs; n.MemoryBytes >= m.MemoryBytes && slices.Equal(n.Labels, m.Labels) {
				return true
			}
		}
	}
	return false
}
