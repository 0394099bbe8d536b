package planner

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"fletch/internal/base/plan"
)

// Rules are the numbers by which the planner decides. None depends on the cores. Sizes and counts
// must be positive, unless they are upper limits.
type Rules struct {
	// PartitionBytes is the estimated input per partition, and RangeBytes the same for partitions that are ranges.
	PartitionBytes, RangeBytes int64
	// WantedPartitions is how many partitions a smaller input makes, if each has at least MinPartitionBytes.
	WantedPartitions, MinPartitionBytes int64
	// MaxAutoPartitions ends the growth with the input.
	MaxAutoPartitions int
	// AnswerPartitions is the least number for the results of calls.
	AnswerPartitions int

	// GroupBytes is the measured size up to which neighbouring partitions share a task. It rises up to MaxGroupBytes if the job wants large files.
	GroupBytes, MaxGroupBytes int64
	// MaxParts is how many partitions one task may write to a sink.
	MaxParts int
	// ConnectorPatience is plan.Policy.Patience of the stages that use a connector.
	ConnectorPatience int
	// A partition is skewed if it has more than SkewBytes, and more than SkewTimes the mean.
	SkewBytes, SkewTimes int64

	// Sampling is what a sampling stage reads of a split or a piece. Of an exchange whose partitions are alike, it reads Sampling.Runs whole ones.
	Sampling plan.Sampling
	// A sort keeps its input up to AlwaysKeptBytes of estimated input, and up to MaxKeptBytes if at least one byte in KeptShare would be sampled.
	// MaxKeptBytes does not apply to sorts that Scale divides.
	AlwaysKeptBytes, MaxKeptBytes int64
	KeptShare                     int

	// Lookup limits the small input of a lookup, and Filter an exchange whose keys filter the other input of a join.
	Lookup, Filter plan.LookupLimits
	// MaxLookupStages caps the stages that one join adds for its lookup variant, and MaxLookups the joins that get one.
	MaxLookupStages, MaxLookups int
	// MaxReduction limits what a chain of selective operators is assumed to achieve.
	MaxReduction int64
	// TinyBytes is the assumed size of a total, or of the first few records.
	TinyBytes int64

	// Scale divides the work further, for large machines and clusters.
	Scale Scale

	// These cap what a job may cost a master.
	MaxStages   int
	MaxFused    int // nodes of all stages together, plus the side inputs that outputs need
	MaxExamined int // stages, summed over all outputs, plus their parents
	MaxTasks    int
}

// unnamedRules is the hash of the rules whose checkpoints are stored without an ID.
const unnamedRules = "c6aac53f34900e2f"

// ID identifies the rules that can affect which task gets a record. It is part of the layout of checkpoints, so a job
// that resumes under other rules computes them again: see Reuse.Layout.
func (r *Rules) ID() string {
	placement := *r
	placement.SkewBytes, placement.SkewTimes = 0, 0
	placement.MaxTasks = 0
	placement.ConnectorPatience = 0
	placement.Scale = Scale{} // its effects are in plan.Stage.Grain
	sum := sha256.Sum256(fmt.Appendf(nil, "%v", placement))
	if id := hex.EncodeToString(sum[:8]); id != unnamedRules {
		return id
	}
	return ""
}
