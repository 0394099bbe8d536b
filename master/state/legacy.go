package state

import (
	"fletch/internal/plan"
	"fletch/internal/planner/frozen"
)

// The commands and snapshots of a legacy job lack the planner's decisions: see Job.Legacy. This file derives them as masters of version 1.8
// do. It is the only one in the package that may plan, and only by the frozen rules.

// legacyPlan returns the plan of a job that has just got its splits. Lookups is Submit.Lookups.
func (j *Job) legacyPlan(splits map[int][]plan.Split, lookups bool) (*plan.Plan, error) {
	return frozen.Plan(j.Graph, plan.Facts{Splits: splits, Partitions: j.Settings.Partitions, OneWayToSinks: !lookups}, j.Quarantines())
}

// legacyPlanOfStages returns the plan of a job that has its stages, if these checkpoints are damaged.
func (j *Job) legacyPlanOfStages(damaged []int) *plan.Plan {
	p := frozen.Describe(j.Graph, j.Executed(), plan.Facts{Damaged: damaged}, j.Quarantines())
	for i, s := range j.Stages {
		p.Stages[i].InputBytes = s.InputBytes // it is stored, and an ended job may have lost its splits
	}
	return p
}

// legacySkew returns the skew of a stage that gets its tasks now.
func (j *Job) legacySkew(s *Stage) *plan.Skew { return frozen.Skewed(j.Graph, &s.Stage, j.Facts()) }

// legacySplits divides the splits of a Replan among the tasks of their source.
func (j *Job) legacySplits(c *Replan) []plan.Split {
	return frozen.Regroup(c.Splits, len(j.splits[c.Source]))
}
