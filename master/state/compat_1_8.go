// The commands and snapshots of version 1.8 lack the planner's decisions: see Job.Legacy. This file derives them as
// masters of that version do. It is the only one in the package that may read operators or plan, and only by the
// frozen rules.

package state

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/plan"
	"fletch/internal/plan/planner/frozen"
)

// legacyPlan returns the plan of a job that has just got its splits. Lookups is Submit.Lookups.
func (j *Job) legacyPlan(splits map[int][]plan.Split, lookups bool) (*plan.Plan, error) {
	return frozen.Plan(j.Graph, plan.Facts{Splits: splits, Partitions: j.Settings.Partitions, OneWayToSinks: !lookups}, j.Quarantines())
}

// legacyLookups returns Submit.Lookups for a job that is listed later.
func (j *Job) legacyLookups() bool { return j.Graph.MayLookUp() }

// loadLegacyPlan completes the stages and loops of a job from a snapshot.
func (j *Job) loadLegacyPlan() error {
	for _, s := range j.Stages {
		if !fitsGraph(&s.Stage, j.Graph) {
			return fmt.Errorf("job %s: stage %d does not fit its graph", j.ID, s.ID)
		}
	}
	p := j.legacyPlanOfStages(j.Damaged)
	if !slices.EqualFunc(j.Loops, p.Loops, func(l *Loop, spec plan.LoopSpec) bool { return l.Head == spec.Head }) {
		return fmt.Errorf("job %s: its loops do not fit its stages", j.ID)
	}
	for i, s := range j.Stages {
		s.Spec = p.Stages[i]
	}
	loops := make([]*Loop, 0, len(j.Loops))
	for i, l := range j.Loops {
		loops = append(loops, new(*l))
		loops[i].LoopSpec = p.Loops[i]
	}
	if j.Notes = p.Notes; len(loops) > 0 {
		j.Loops = loops
	}
	return nil
}

// fitsGraph reports whether the planner can describe a stored stage.
func fitsGraph(s *plan.Stage, g *plan.Graph) bool {
	isMissing := func(node int) bool { return node >= len(g.Nodes) }
	if slices.ContainsFunc(slices.Concat(s.Nodes, s.Outputs, s.Sides, []int{s.Root, s.Loop}), isMissing) || len(s.OutputPartitions) != len(s.Outputs) {
		return false
	}
	root := &g.Nodes[s.Root]
	return (root.Kind != plan.Source || root.Source != nil) && (s.Loop == 0 || g.Nodes[s.Loop].Loop != nil) &&
		!slices.ContainsFunc(s.Inputs(g), func(x int) bool { return isMissing(x) || g.Nodes[x].Exchange == nil })
}

// legacyPlanOfStages returns the plan of a job that has its stages, if these checkpoints are damaged.
func (j *Job) legacyPlanOfStages(damaged []int) *plan.Plan {
	p := frozen.Describe(j.Graph, j.Executed(), plan.Facts{Partitions: j.Settings.Partitions, Damaged: damaged}, j.Quarantines())
	for i, s := range j.Stages {
		p.Stages[i].InputBytes = s.InputBytes // it is stored, and an ended job may have lost its splits
	}
	return p
}

// legacySkew returns the skew of a stage that gets its tasks now.
func (j *Job) legacySkew(s *Stage) *plan.Skew { return frozen.Skewed(j.Graph, &s.Stage, j.Facts()) }

// LegacyReplan replaces the splits of a connector's source in a legacy job, in place of a Fail with Replan.Splits.
type LegacyReplan struct {
	Job    string
	Source int // node
	// Number is Job.Replans of the snapshot in which the plan was found lost. The command is refused if the job has another one.
	Number int
	Splits []plan.Split // any number; they are divided among the tasks
	Reason string
	At     time.Time
}

func (c LegacyReplan) apply(m *Machine) (Outcome, error) {
	return m.change(c.Job, func(j *Job) (*Job, error) {
		reader := slices.IndexFunc(j.Stages, func(s *Stage) bool { return s.Root == c.Source && s.Connector != "" })
		switch err := j.open(); {
		case err != nil:
			return j, err
		case c.Number != j.Replans:
			return j, fault.WithClass(fault.Fenced, fmt.Errorf("a source of job %s was planned again meanwhile", j.ID))
		case reader < 0 || len(j.splits[c.Source]) == 0:
			return j, fmt.Errorf("operator %d of job %s is not a connector's source", c.Source, j.ID)
		}
		splits := frozen.Regroup(c.Splits, len(j.splits[c.Source]))
		return j.replaceSplits(j.Stages[reader], splits, Failure{Message: cut(c.Reason, maxMessage), At: c.At}, m.workers), nil
	})
}
