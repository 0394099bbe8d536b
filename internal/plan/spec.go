package plan

import (
	"errors"
	"fmt"
	"slices"
)

// Version is the latest version of plans that a program of this build can run: see Graph.PlanVersion.
const Version = 1

// Plan is what the planner has decided for a job whose sources are listed. Masters store it, and never compute it again.
type Plan struct {
	Stages []Spec   // in topological order; Stages[i].ID == i
	Notes  []string // for people: what the job takes from earlier runs, and why
	// RulesID identifies the rules that have made the stages. It is part of the layout of checkpoints, and empty for the rules of version 1.8.
	RulesID string
}

// Spec is a stage as the masters know it. Executors get only the Stage.
type Spec struct {
	Stage
	Rule TaskRule
	// Lookup says what Condition.Small means. Invariant: stages with a condition on the same exchange have the same limits. Otherwise both
	// variants of a join could run, or neither.
	Lookup LookupLimits
	// InputBytes is the size of the file ranges that the stage reads. It is zero if the root is not a source.
	InputBytes int64
	Reuse      StageReuse
}

// LookupLimits say how much may be written to an exchange that every task then reads whole. Blocks are limited too, because each task has to
// open every one. Each task that writes the exchange makes one block for each partition.
type LookupLimits struct {
	Bytes  int64
	Blocks int
}

// StageReuse is what the results of earlier runs mean for a stage.
type StageReuse struct {
	Unneeded bool  // no output of the job depends on the stage, so it is skipped
	Omit     []int // the outputs that nothing needs
	Stored   bool  // the root is a checkpoint whose pieces are those of an earlier run's Seal

	// Of a stage that seals a checkpoint:
	Upstream []int // the stages that compute the checkpoint, directly or not
	Volatile bool  // one of them may write other records in another run, so its pieces can't be used one by one
}

// TaskRule says how the input of a stage is divided among tasks. It has all parameters, so that every leader makes the same tasks.
type TaskRule struct {
	Kind RuleKind
	// Tasks is the number of tasks, for EqualItems, EqualPartitions and SpacedPartitions.
	Tasks int
	// Items and ItemBytes are those of the source's Input, for EqualItems.
	Items, ItemBytes int64
	// Neighbouring partitions share a task up to GroupBytes of measured size, and up to GroupPartitions. A larger partition has a task to itself.
	GroupBytes      int64
	GroupPartitions int
	// Sampling is for SampledSplits and SampledPieces.
	Sampling Sampling
}

// RuleKind is the kind of a TaskRule. Its values are stored.
type RuleKind uint8

// The kinds of task rules.
const (
	EachSplit         RuleKind = iota + 1 // one task for each split of a listed source
	SampledSplits                         // one task for a sample of each split
	EqualItems                            // equal ranges of the items of a source
	EqualPartitions                       // equal ranges of partitions
	GroupedPartitions                     // neighbouring partitions, by their measured sizes
	SpacedPartitions                      // a sample of single partitions, at even distances
	SampledPieces                         // GroupedPartitions of a checkpoint, with a sample of each large one
)

// ReadsSource reports whether tasks read splits or items, and not partitions.
func (k RuleKind) ReadsSource() bool { return k == EachSplit || k == SampledSplits || k == EqualItems }

// Sampling says how much of a split or a piece is a sample: Runs evenly spread runs of RunBytes, or everything if that is at most WholeBytes.
type Sampling struct {
	Runs                 int
	RunBytes, WholeBytes int64
}

// Executed returns what executors get of stages.
func Executed(specs []Spec) []Stage {
	stages := make([]Stage, len(specs))
	for i := range specs {
		stages[i] = specs[i].Stage
	}
	return stages
}

// Check returns an error unless the plan refers only to what exists. Every master applies it to the log, so it must accept and refuse the same
// plans in every build.
func (p *Plan) Check(g *Graph) error {
	written := make([]bool, len(g.Nodes))
	for i := range p.Stages {
		s := &p.Stages[i]
		if err := s.check(g, i, written); err != nil {
			return fmt.Errorf("stage %d of job %s %w", i, g.Job, err)
		}
		for _, out := range s.Outputs {
			written[out] = true
		}
	}
	return nil
}

// check checks the stage with an index. Written says which nodes the stages before it write.
func (s *Spec) check(g *Graph, index int, written []bool) error {
	outside := func(limit int, lists ...[]int) bool {
		return slices.ContainsFunc(slices.Concat(lists...), func(i int) bool { return i < 0 || i >= limit })
	}
	switch {
	case s.ID != index:
		return fmt.Errorf("has the number %d", s.ID)
	case outside(len(g.Nodes), []int{s.Root, s.Loop}, s.Nodes, s.Outputs, s.Sides):
		return fmt.Errorf("has an operator that is not among the graph's %d", len(g.Nodes))
	case outside(index, s.Parents):
		return errors.New("waits for a stage that does not come before it")
	case len(s.OutputPartitions) != len(s.Outputs):
		return fmt.Errorf("has %d outputs and %d numbers of partitions", len(s.Outputs), len(s.OutputPartitions))
	case s.Rule.Kind.ReadsSource() != (g.Nodes[s.Root].Kind == Source):
		return errors.New("has a task rule that does not fit its root")
	case s.Loop != 0 && g.Nodes[s.Loop].Loop == nil:
		return fmt.Errorf("is in the loop of operator %d, which has none", s.Loop)
	case s.Reuse.Stored && !s.fits(g.StoredOf(s.Root)):
		return errors.New("reads a checkpoint that is not complete, or has other partitions")
	case slices.ContainsFunc(s.Reads(g), func(x int) bool { return !written[x] }):
		return errors.New("reads an exchange that no stage before it writes")
	}
	return nil
}

// fits reports whether the stage can read a checkpoint of an earlier run.
func (s *Spec) fits(c *Stored) bool {
	return c != nil && c.Seal != nil && !slices.ContainsFunc(c.Seal.Pieces, func(p Part) bool { return p.Partition < 0 || p.Partition >= s.Partitions })
}
