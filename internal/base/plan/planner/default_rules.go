package planner

import "fletch/internal/base/plan"

// DefaultRules returns the rules of this build. Masters log their results, so they may change with every build: see
// Rules.ID for the effect on checkpoints.
func DefaultRules() *Rules {
	return &Rules{
		// The table or sort of one partition fits an attempt's share of memory, and the fixed costs of a partition don't matter.
		PartitionBytes: 32 << 20,
		// A range is sorted, which takes all its records and a list of them at once. If memory holds it, it need not be spilled.
		RangeBytes: 16 << 20,
		// Several tasks share the work downstream of an exchange, as they share the reading.
		WantedPartitions:  8,
		MinPartitionBytes: 4 << 20,
		// More partitions make many small blocks. A job that needs more sets their number.
		MaxAutoPartitions: 1024,
		// The results of calls may be much larger than their requests.
		AnswerPartitions: 16,

		GroupBytes: 4 << 20,
		// The size of a split, so that such a task takes no longer than others.
		MaxGroupBytes: 128 << 20,
		// A task keeps an open file with a buffer for each part until it ends.
		MaxParts: 128,
		// A connector's system may be restarting. The pauses between nine attempts add up to 23 s.
		ConnectorPatience: 3,
		SkewBytes:         32 << 20,
		SkewTimes:         4,

		Sampling: plan.Sampling{Runs: 8, RunBytes: 256 << 10, WholeBytes: 4 << 20},
		// Keeping the input of a sort takes space and another write.
		AlwaysKeptBytes: 64 << 20,
		MaxKeptBytes:    1 << 30,
		KeptShare:       4,

		Lookup: plan.LookupLimits{Bytes: 16 << 20, Blocks: 4096},
		// These exceed the limits of a lookup, because tasks keep only a summary of the keys.
		Filter: plan.LookupLimits{Bytes: 128 << 20, Blocks: 65_536},
		// In a chain of joins, each join multiplies the variants of the next one.
		MaxLookupStages: 16,
		MaxLookups:      200,
		// Jobs that clean their input have many filters, each of which drops almost nothing.
		MaxReduction: 64,
		TinyBytes:    4 << 10,

		Scale: Scale{
			// Twice as many parts as a large machine has cores, so that it does not wait for a few last ones. Smaller files cost their readers more
			// than they gain. Larger inputs have enough parts for hundreds of workers.
			Parts: plan.Grain{SingleBytes: 4 << 20, Count: 128, MinBytes: 2 << 20, MaxBytes: 16 << 20},
			// A run of a compressed result then has at most PartitionBytes.
			Few: FewParts{Count: 16, Bytes: 128 << 20, Compression: 4},
			// Such runs cost less than files, so some megabytes are worth several tasks.
			Inner:       plan.Grain{Count: 16, MinBytes: 256 << 10, MaxBytes: 2 << 20},
			InnerCopies: 16,
			// A state of some thousand records takes a round longer than the fixed costs of a few tasks.
			Round: plan.Grain{SingleBytes: 64 << 10, Count: 16, MinBytes: 32 << 10, MaxBytes: 2 << 20},
			// The work on so much takes a few times the fixed costs of a task.
			MinTaskBytes: 256 << 10,
			FileBytes:    16 << 10,
			// Each task has its own combiner, which gains less the less it reads.
			TasksPerSlot: 2,
			AssumedSlots: 64,
			Folding:      plan.Folding{Copies: 4, KeyBytes: 64 << 10, GrowingBytes: 64 << 10},
			CopyBytes:    512 << 20,
			StripeBytes:  1 << 20,
			MaxBlocks:    1 << 20,
		},

		// Package api refuses messages with more stages or tasks.
		MaxStages: 10_000,
		MaxTasks:  1_000_000,
		// A node downstream of a union of many roots is in one stage for each root. For each output that needs side inputs, cutting looks
		// at all stages on which these depend.
		MaxFused:    1_000_000,
		MaxExamined: 10_000_000,
	}
}
