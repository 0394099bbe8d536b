package lead

import (
	"time"

	"fletch/api"
	"fletch/fault"
	"fletch/master/planning"
	"fletch/master/state"
)

// holdForReplan reports whether the failure of an attempt says that its source's plan is lost. Then the failure waits until the source is planned
// again, which fences the attempt. Meanwhile its task does not run again, and its worker would report it to the next leader.
func (l *Coordinator) holdForReplan(now time.Time, a *attempt, fail state.Fail) bool {
	var s *state.Job
	l.host.Read(func(m *state.Machine) { s = m.Job(a.id.Job) })
	j := l.jobs[a.id.Job]
	if j == nil || s == nil || s.Fence(a.id) != nil || fail.Epoch != a.worker.epoch || s.Stages[a.id.Stage].Connector == "" {
		return false
	}
	a.deciding = true
	source := s.Stages[a.id.Stage].Root
	if j.held = append(j.held, heldFailure{a, fail, source}); len(j.held) > 1 {
		return true
	}
	release := func(now time.Time, err error) {
		held := j.held
		j.held = nil
		for _, h := range held {
			if err != nil && h.source == source && fault.ClassOf(err) != fault.Fenced {
				h.fail.Class, h.fail.Message = fault.Permanent, "its plan is lost, and could not be made again: "+err.Error()
			} else if l.holdForReplan(now, h.attempt, h.fail) {
				continue
			}
			l.decide(h.attempt, h.fail)
		}
	}
	l.perform(now, &step{job: j, order: &api.Step{Kind: api.Step_PLAN, Source: int32(source)}, patience: patience, idle: forever, then: func(now time.Time, o outcome) {
		listing, err := listingOf(s.Graph, o)
		if err != nil {
			release(now, err)
			return
		}
		work := func(p *planning.Planner, now time.Time) state.Command {
			return p.Replan(s, source, listing.Splits[source], fail.Message, now)
		}
		l.host.Plan(work, func(_ time.Time, c state.Command) {
			l.host.Propose(c, func(now time.Time, _ state.Outcome, err error) { release(now, err) })
		})
	}})
	return true
}

// heldFailure is the failure of an attempt whose source is being planned again.
type heldFailure struct {
	attempt *attempt
	fail    state.Fail
	source  int
}

// holdForDamage reports whether the failure of an attempt that has found a piece damaged makes its job start over. Then the failure is proposed
// once it has the job's new plan.
func (l *Coordinator) holdForDamage(a *attempt, fail state.Fail) bool {
	var s *state.Job
	l.host.Read(func(m *state.Machine) { s = m.Job(a.id.Job) })
	if s == nil || s.Fence(a.id) != nil {
		return false
	}
	a.deciding = true
	l.host.Plan(func(p *planning.Planner, _ time.Time) state.Command { return p.Damaged(s, fail) }, func(_ time.Time, c state.Command) { l.decide(a, c) })
	return true
}
