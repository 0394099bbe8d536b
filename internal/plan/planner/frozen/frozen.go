// Package frozen has the planning rules of version 1.8 (commit 39442aeb). Its results must never change: they are a stored format.
//
// Releases up to 1.8 log no plan, and each master derives it. So a master needs these rules to apply an old log, to load an old snapshot, and
// to agree with masters of 1.8 during an upgrade. Programs of those releases and the functions of package fletch/engine/plan use them too.
//
// Only the numbers are here. The algorithms are those of package planner, and TestRecordedPlans fails if a change there alters a result.
// See docs/format/plan.md.
package frozen

import (
	"fletch/internal/plan"
	"fletch/internal/plan/planner"
)

// Rules returns the rules of version 1.8.
func Rules() *planner.Rules {
	return &planner.Rules{
		PartitionBytes: 32 << 20, RangeBytes: 16 << 20, WantedPartitions: 8, MinPartitionBytes: 4 << 20, MaxAutoPartitions: 1024, AnswerPartitions: 16,
		GroupBytes: 4 << 20, MaxGroupBytes: 128 << 20, MaxParts: 128, ConnectorPatience: 3, SkewBytes: 32 << 20, SkewTimes: 4,
		Sampling:        plan.Sampling{Runs: 8, RunBytes: 256 << 10, WholeBytes: 4 << 20},
		AlwaysKeptBytes: 64 << 20, MaxKeptBytes: 1 << 30, KeptShare: 4,
		Lookup:          plan.LookupLimits{Bytes: 16 << 20, Blocks: 4096},
		Filter:          plan.LookupLimits{Bytes: 128 << 20, Blocks: 65_536},
		MaxLookupStages: 16, MaxLookups: 200, MaxReduction: 64, TinyBytes: 4 << 10,
		MaxStages: 10_000, MaxFused: 1_000_000, MaxExamined: 10_000_000, MaxTasks: 1_000_000,
	}
}

// Plan returns the plan that a master of 1.8 derives when a job is submitted or listed. If the job quarantines records, its passes get
// the same task rule, which 1.8 lacks. That does not affect the state, because the log has all tasks.
func Plan(g *plan.Graph, facts plan.Facts, quarantines bool) (*plan.Plan, error) {
	return Rules().Plan(planner.Job{Graph: g, Facts: facts, Quarantines: quarantines})
}

// Describe returns the plan of stages that a master of 1.8 has stored.
func Describe(g *plan.Graph, stages []plan.Stage, facts plan.Facts, quarantines bool) *plan.Plan {
	return Rules().Describe(planner.Job{Graph: g, Facts: facts, Quarantines: quarantines}, stages)
}

// Skewed returns the skew that a master of 1.8 records when a stage gets its tasks.
func Skewed(g *plan.Graph, s *plan.Stage, facts plan.Facts) *plan.Skew {
	return Rules().Skewed(g, s, facts)
}

// Regroup divides the new splits of a connector among n tasks as a master of 1.8 does.
func Regroup(splits []plan.Split, n int) []plan.Split { return planner.Regroup(splits, n) }
