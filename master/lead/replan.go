package lead

import (
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// heldFailure is the failure of an attempt that has found a piece damaged, or else its connector's plan lost. It waits until the job is planned
// again. Meanwhile its task does not run again, and its worker would report it to the next leader.
type heldFailure struct {
	attempt *attempt
	fail    state.Fail
	source  int // the root of its stage
}

// holdForReplan holds such a failure back, and reports whether it did. A job is planned for one failure at a time, which usually fences the others.
func (l *Coordinator) holdForReplan(now time.Time, a *attempt, fail state.Fail) bool {
	var s *state.Job
	l.host.Read(func(m *state.Machine) { s = m.Job(a.id.Job) })
	j := l.jobs[a.id.Job]
	if j == nil || s == nil || s.Fence(a.id) != nil || s.HasEnded(a.id) || fail.Epoch != a.worker.epoch || !fail.Damaged && s.Stages[a.id.Stage].Connector == "" {
		return false
	}
	h := heldFailure{a, fail, s.Stages[a.id.Stage].Root}
	a.deciding, j.held = true, append(j.held, h)
	if j.replanning {
		return true
	}
	if j.replanning = true; fail.Damaged {
		l.replan(j, s, nil)
		return true
	}
	l.perform(now, &step{job: j, order: &api.Step{Kind: api.Step_PLAN, Source: int32(h.source)}, patience: patience, idle: forever, then: func(now time.Time, o stepEnd) {
		listing, err := listingOf(s.Graph, o)
		if err == nil {
			j.held[0].fail.At = now
			l.replan(j, s, listing.Splits[h.source])
			return
		}
		l.releaseHeld(now, j, func(other *heldFailure) bool {
			if other.source != h.source || fault.ClassOf(err) == fault.Fenced {
				return false
			}
			other.fail.Class, other.fail.Message = fault.Permanent, "its plan is lost, and could not be made again: "+err.Error()
			return true
		})
	}})
	return true
}

// replan proposes the first held failure of a job with a new plan, which is made from a snapshot.
func (l *Coordinator) replan(j *job, s *state.Job, splits []plan.Split) {
	h := j.held[0]
	l.host.Plan(func(p *planlog.Planner, _ time.Time) state.Command { return p.Replan(s, h.fail, splits) }, func(_ time.Time, c state.Command) {
		if len(j.held) == 0 { // the job has ended, and the attempt was refused
			return
		}
		j.held = j.held[1:]
		l.decideThen(h.attempt, c, func(now time.Time) { l.releaseHeld(now, j, func(*heldFailure) bool { return false }) })
	})
}

// releaseHeld proposes the held failures of a job. Those that still need a new plan are held again, unless giveUp reports true.
func (l *Coordinator) releaseHeld(now time.Time, j *job, giveUp func(*heldFailure) bool) {
	held := j.held
	j.held, j.replanning = nil, false
	for _, h := range held {
		if giveUp(&h) || !l.holdForReplan(now, h.attempt, h.fail) {
			l.decide(h.attempt, h.fail)
		}
	}
}
