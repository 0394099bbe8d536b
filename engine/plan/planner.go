package plan

import (
	"fletch/internal/plan"
	"fletch/internal/plan/planner"
	"fletch/internal/plan/planner/frozen"
)

// Diff compares two builds of one job: want was submitted, have was built here. The error names the first operator that differs.
func Diff(want, have *Graph) error { return plan.Diff(want, have) }

// Stages cuts a valid graph at its exchanges.
func Stages(g *Graph) ([]Stage, error) { return frozen.Rules().Stages(g) }

// Settle gives the stages that Stages returned their partitions, and adds the variants of joins.
func Settle(g *Graph, stages []Stage, facts Facts) ([]Stage, error) {
	return frozen.Rules().Settle(g, stages, facts)
}

// Next returns the tasks of the settled stages that can be planned now, and the stages to skip.
func Next(g *Graph, stages []Stage, facts Facts) (tasks []Task, skip []int, err error) {
	p := frozen.Describe(g, stages, Facts{}, false) // task rules need no facts
	divisions, skip, err := frozen.Rules().Next(g, p.Stages, facts)
	if err != nil {
		return nil, nil, err
	}
	tasks, err = planner.Tasks(p.Stages, facts.Splits, divisions)
	return tasks, skip, err
}

// Explain shows settled stages to the author of their job.
func Explain(g *Graph, stages []Stage, facts Facts) string {
	return planner.Explain(g, frozen.Describe(g, stages, facts, false), facts)
}

// Skewed returns the largest partition that a stage reads if it is skewed, and nil otherwise.
func Skewed(g *Graph, s *Stage, facts Facts) *Skew { return frozen.Skewed(g, s, facts) }

// Sampled returns what a sampling stage reads of the splits of a source, by split.
func Sampled(splits []Split) []Split { return planner.Sampled(frozen.Rules().Sampling, splits) }

// ItemSplits cuts an input of items into splits.
func ItemSplits(in Input) []Split { return plan.ItemSplits(in) }

// Regroup divides the splits of a connector among n tasks, in their order.
func Regroup(splits []Split, n int) []Split { return frozen.Regroup(splits, n) }

// Reuse says what a job need not compute, because of the checkpoints and outputs of earlier runs.
type Reuse = planner.Reuse

// NewReuse decides which checkpoints a job uses, except for those that have proved damaged.
func NewReuse(g *Graph, stages []Stage, damaged []int) *Reuse {
	return planner.NewReuse(g, stages, "", damaged)
}

// Notes tells people what a job does with the work of earlier jobs.
func Notes(g *Graph, r *Reuse) (notes []string) {
	return append(plan.ListingNotes(g), planner.Notes(g, r)...)
}

// LastRead returns the exchanges of a stage whose partitions can be freed once the task that reads them is committed.
func LastRead(g *Graph, stages []Stage, s *Stage) (exchanges []int) {
	return plan.LastRead(g, stages, s)
}

// KeptPartition returns the partition of an optional exchange or a checkpoint for one split or partition that a stage reads.
func KeptPartition(stages []Stage, s *Stage, exchange, ordinal int) int {
	return plan.KeptPartition(stages, s, exchange, ordinal)
}

// WriterStage returns the number of the stage that writes an exchange with the records that s reads.
func WriterStage(stages []Stage, s *Stage, exchange int) int {
	return plan.WriterStage(stages, s, exchange)
}

// Writer is the name that 1.0 had.
//
// Deprecated: Use [WriterStage].
func Writer(stages []Stage, s *Stage, exchange int) int { return WriterStage(stages, s, exchange) }

// CountedElsewhere returns the nodes of a stage whose records another stage of the same root counts.
func CountedElsewhere(stages []Stage, s *Stage) []int { return plan.CountedElsewhere(stages, s) }

// Again is the name that 1.0 had.
//
// Deprecated: Use [CountedElsewhere].
func Again(stages []Stage, s *Stage) []int { return CountedElsewhere(stages, s) }
