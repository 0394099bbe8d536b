package plan

import (
	"cmp"
	"slices"
)

// Plan is what the planner has decided for a job whose sources are listed. Masters store it, and never compute it again.
type Plan struct {
	Stages []Spec     // in topological order; Stages[i].ID == i
	Loops  []LoopSpec // in the order of their first stages
	Notes  []string   // for people: what the job takes from earlier runs, and why
	// RulesID identifies the rules that have made the stages. It is part of the layout of checkpoints.
	RulesID string
}

// Spec is a stage as the masters know it: all that the state and the scheduler need, so that they read no operators. Executors get only the Stage.
type Spec struct {
	Stage
	// Inputs are the exchanges whose partitions are divided among the tasks: the root, or the two inputs of a join. A source has none.
	Inputs []int
	// Connector is the name of the root if that is a connector's source, whose plan may be lost.
	Connector string
	// Writes says what each of Stage.Outputs is.
	Writes []OutputKind
	// OmitEmpty leaves the parts without records out of the stage's sinks.
	OmitEmpty bool
	Rule      TaskRule
	Policy    Policy
	// Lookup says what Condition.Small means. Invariant: stages with a condition on the same exchange have the same limits. Otherwise both
	// variants of a join could run, or neither.
	Lookup LookupLimits
	// InputBytes is the size of the file ranges that the stage reads. It is zero if the root is not a source.
	InputBytes int64
	Reuse      StageReuse
}

// Reads returns all exchanges that the stage reads, in increasing order.
func (s *Spec) Reads() []int { return SortedSet(s.Inputs, s.Sides) }

// SmallBytes returns the size up to which the exchange of one of the stage's conditions counts as small.
func (s *Spec) SmallBytes(c Condition) int64 { return cmp.Or(c.Bytes, s.Lookup.Bytes) }

// KindOf returns the kind of one of the stage's outputs, and zero for any other node.
func (s *Spec) KindOf(node int) OutputKind {
	if i := slices.Index(s.Outputs, node); i >= 0 {
		return s.Writes[i]
	}
	return 0
}

// OutputKind says what tasks write to an output. Its values are stored.
type OutputKind uint8

// The kinds of outputs.
const (
	Blocks   OutputKind = iota + 1 // an exchange, which workers hold
	Pieces                         // an exchange in the checkpoint directory
	Parts                          // a sink of files
	Receipts                       // a connector's sink, which is cleaned up even after success
)

// IsSink reports whether the output is published, and not read by other stages.
func (k OutputKind) IsSink() bool { return k >= Parts }

// Policy says how the attempts of a stage are run.
type Policy struct {
	// Slotless tasks only wait, so they all run at once and fill no slot.
	Slotless bool
	// SingleAttempts keeps slow tasks from getting a second attempt beside the first.
	SingleAttempts bool
	// Costly tasks have effects outside the job. They run again only if their output is lost, never to quarantine a record.
	Costly bool
	// Patience multiplies the job's limit of retryable failures.
	Patience int
	Limits   []Limit
	// Needs selects the workers that may run the tasks.
	Needs Needs
}

// Limit is the most attempts that use a connector at once, over all stages that have the limit.
type Limit struct{ Node, Attempts int }

// LoopSpec is a loop as the masters know it. Its stages have Stage.Loop set to Head.
type LoopSpec struct {
	Loop
	Head int
	Name string // for people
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

// Executed returns what executors get of stages.
func Executed(specs []Spec) []Stage {
	stages := make([]Stage, len(specs))
	for i := range specs {
		stages[i] = specs[i].Stage
	}
	return stages
}
