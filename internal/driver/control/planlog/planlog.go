// Package planlog is where the owner of a state machine plans: the leader of a cluster, or package local. It asks the planner about a
// snapshot of a job, and returns the command that carries the answer. It is pure. The commands: docs/format/plan.md.
package planlog

import (
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
	"fletch/master/state"
)

// Planner plans by the rules of one build.
type Planner struct {
	Rules planner.Rules
	slots int // zero if they are unknown
}

// New returns the planner of this build.
func New() *Planner { return &Planner{Rules: *planner.DefaultRules()} }

// ForSlots returns a planner whose plans have enough tasks for so many slots.
func (p *Planner) ForSlots(slots int) *Planner { return &Planner{p.Rules, slots} }

// Check returns an error if a graph is invalid, or too large to be planned.
func (p *Planner) Check(g *plan.Graph) error {
	err := g.Validate()
	if err == nil {
		_, err = p.Rules.Stages(g)
	}
	return fault.WithClass(fault.Permanent, err)
}

// Plan returns the plan of a job whose graph has passed Check, and says what its list step has found.
func (p *Planner) Plan(g *plan.Graph, splits map[int][]plan.Split, settings state.Settings) (*plan.Plan, error) {
	facts := plan.Facts{Splits: splits, Partitions: settings.Partitions, Slots: p.slots}
	planned, err := p.Rules.Plan(planner.Job{Graph: g, Facts: facts, Quarantines: settings.MaxFailedRecords > 0})
	return planned, fault.WithClass(fault.Permanent, err)
}

// Submit returns a listed submission to a cluster with its plan, or an Abort that says why the job can't run.
func (p *Planner) Submit(c state.Submit) state.Command {
	var err error
	if c.Plan, err = p.clusterPlan(c.Graph, c.Splits, c.Settings); err != nil {
		return abort(c.ID, err, c.At)
	}
	return c
}

// Listed returns the command for what the list step of an unlisted job has found: Listed, or Abort.
func (p *Planner) Listed(j *state.Job, listing plan.Listing, at time.Time) state.Command {
	planned, err := p.clusterPlan(listing.Graph(j.Graph), listing.Splits, j.Settings)
	if err != nil {
		return abort(j.ID, err, at)
	}
	return state.Listed{Job: j.ID, Listing: listing, Plan: planned}
}

// Next performs state.ActionPlan: it returns the Plan for the job's next stages, or an Abort.
func (p *Planner) Next(j *state.Job, at time.Time) state.Command {
	c, stages, facts := state.Plan{Job: j.ID, FirstAttempts: j.FirstAttempts(), At: at}, j.Plan().Stages, j.Facts()
	var err error
	c.Divisions, c.Skip, err = p.Rules.Next(j.Graph, stages, facts)
	if err != nil {
		return abort(j.ID, err, at)
	}
	return c
}

// Replan returns the command for an attempt that has found a piece damaged, or else its connector's plan lost. Splits are those of the connector's
// new plan. The attempt must not be fenced.
func (p *Planner) Replan(j *state.Job, c state.Fail, splits []plan.Split) state.Command {
	s := j.Stages[c.Attempt.Stage]
	c.Class = fault.FetchFailed
	if c.Damaged {
		c.Replan.Plan = planner.WithReuse(j.Graph, j.Plan(), j.DamagedAfter(s.ID))
	} else {
		c.Replan.Splits = planner.Regroup(splits, s.Len())
	}
	return c
}

// Explain shows the plan of a job to its author, with the rows that its key filters have dropped so far.
func Explain(j *state.Job) string {
	facts := j.Facts()
	facts.Dropped = map[plan.Transfer]int64{}
	for id, rows := range j.Tallies() {
		if id.Kind == tally.JoinDropped {
			facts.Dropped[plan.Transfer{From: id.By, To: id.Node}] = rows
		}
	}
	return planner.Explain(j.Graph, j.Plan(), facts)
}

func abort(job string, err error, at time.Time) state.Abort {
	return state.Abort{Job: job, Class: fault.Permanent, Message: err.Error(), At: at}
}
