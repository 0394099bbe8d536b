package plan

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/base/diag/tally"
)

// Task is the work of one stage on one split or on the contiguous partitions [Lo, Hi). If Split is a slice of one of the source's splits, Lo is
// the number of that one, and Hi is Lo+1.
type Task struct {
	Stage int    `json:"stage"`
	Index int    `json:"index"`
	Split *Split `json:"split,omitempty"`
	Lo    int    `json:"lo,omitempty"`
	Hi    int    `json:"hi,omitempty"`
	// Weight is, for a task of a sampling stage, the size of the input that it represents divided by the size that it reads. It is zero if
	// the task reads everything.
	Weight float64 `json:"weight,omitempty"`
	// FiltersJoin is set if the stage writes one input of a join, and the task drops records whose keys are not in the other input. See
	// Stage.Filter. All tasks of a stage have the same value.
	FiltersJoin bool `json:"filters_join,omitempty"`
	// SkipsTransfers has a bit for each of Stage.Transfers whose source has turned out too large.
	SkipsTransfers uint64 `json:"-"`
	// SliceBytes is the mean length of the stage's slices, or zero if its splits are not sliced. All tasks of a stage have the same value.
	SliceBytes int64 `json:"slice_bytes,omitempty"`
	// Coalesced is nil if the task reads each of its partitions by itself.
	Coalesced *Coalesced `json:"coalesced,omitempty"`
	// Orders is set when an attempt is started, not when the task is planned. It may be nil.
	Orders *Orders `json:"-"`
}

// Coalesced says which neighbouring partitions of a task are read as one.
type Coalesced struct {
	// Cuts are the partitions, between Task.Lo and Task.Hi, with which another run begins. They increase.
	Cuts []int `json:"cuts,omitempty"`
	// Stripe is zero unless several tasks share one partition of a join.
	Stripe Stripe `json:"stripe,omitzero"`
}

// Stripe is a task's part of a hot partition. Of one input of the join, it reads the blocks of every Of-th producer, from Number on. It reads all of
// the other input, no result of which may depend on whether a record has a match. A producer that runs again writes the same records to its block,
// perhaps in another order, so stripes of rows would not be safe.
type Stripe struct {
	Input  int `json:"input"` // 0 or 1
	Number int `json:"number"`
	Of     int `json:"of"`
}

// StripeOf returns the stripe of a task, which may be zero.
func StripeOf(t *Task) Stripe {
	if t.Coalesced == nil {
		return Stripe{}
	}
	return t.Coalesced.Stripe
}

// Striped returns those producers of an input, 0 or 1, whose blocks a task reads.
func Striped[P any](t *Task, input int, producers []P) (own []P) {
	s := StripeOf(t)
	if s.Of == 0 || s.Input != input {
		return producers
	}
	for i := s.Number; i < len(producers); i += s.Of {
		own = append(own, producers[i])
	}
	return own
}

// Run is the range of partitions [Lo, Hi) over which the operators of a stage run once, and which makes one part of each sink. Lo is its number.
// The only run of a source's task has the task's index.
type Run struct{ Lo, Hi int }

// Runs returns the runs of a task, in order.
func Runs(t *Task) (runs []Run) {
	switch lo := t.Lo; {
	case t.Split != nil:
		return []Run{{t.Index, t.Index + 1}}
	case t.Coalesced != nil:
		for _, cut := range t.Coalesced.Cuts {
			runs, lo = append(runs, Run{lo, cut}), cut
		}
		return append(runs, Run{lo, t.Hi})
	}
	for p := t.Lo; p < t.Hi; p++ {
		runs = append(runs, Run{p, p + 1})
	}
	return runs
}

// Orders is what an attempt has to know about the state of its job's loops, checkpoints and quarantine.
type Orders struct {
	// Omit are the stage's outputs that nothing needs: see planner.Reuse.
	Omit []int
	// Stored says that the root is read from Pieces, not from blocks. Part.Partition is the root's partition.
	Stored bool
	Pieces []Part
	// Reusable says that pieces of a checkpoint have the same records in every run, so the attempt may take those that exist.
	Reusable bool
	// Checksums are those of what the stage reads, if it writes a checkpoint. If it seals one, they are those of the
	// stages that compute the checkpoint.
	Checksums Checksums
	// RulesID is Plan.RulesID.
	RulesID string
	// Origin and Quarantine are those of the Seal that the task writes. If Restores is set, it writes no seal.
	// It reads Quarantine instead, and compares Checksums with those of the earlier seal.
	Origin     string
	Quarantine []Part
	Restores   bool
	// Skip are the Quarantine.IDs of the records that the attempt leaves out.
	Skip []Part
	// Resets is how often the job has started over. Pieces that were listed before the last time may be outdated.
	Resets int

	// Round is the number of finished rounds: of the stage's loop, or of the one whose outcome it reads. Done says that this one has
	// ended by its condition.
	Round int
	Done  bool
	// Turn is the first stage attempt of this round. It rises with each round, also when a loop goes back to an earlier one.
	Turn int
	// Saves says that the stage also writes the loop's next state as pieces.
	Saves bool
	// The blocks that the loop's Stages have written before the stage attempt BlocksFrom are not needed any more, nor the pieces before PiecesFrom.
	Stages                 []int
	BlocksFrom, PiecesFrom int
}

// Expires reports whether the blocks of an attempt of the job, given by its name, are those of a round that is over.
func (o *Orders) Expires(attempt string) bool {
	var stage, stageAttempt int
	_, numbers, _ := strings.Cut(attempt, "_")
	numbers, _, _ = strings.Cut(numbers, "_")
	_, err := fmt.Sscanf(numbers, "%d.%d", &stage, &stageAttempt)
	return err == nil && stageAttempt < o.BlocksFrom && slices.Contains(o.Stages, stage)
}

// Result is what a finished attempt reports. Planning, the commit and the summary use it.
type Result struct {
	Shuffles []ShuffleOutput  `json:"shuffles,omitempty"`
	Parts    []Part           `json:"parts,omitempty"`
	Counters map[string]int64 `json:"counters,omitempty"` // the user's counters, and the traffic with object stores
	Tallies  tally.Counts     `json:"-"`
	Metrics  Metrics          `json:"metrics"`
	// OperatorTimes are only for the journal.
	OperatorTimes []OperatorTime `json:"-"`
	// Quarantine lists the records that this attempt newly quarantined; nil if there are none.
	Quarantine *Quarantine `json:"quarantine,omitempty"`
	// Frequent lists the most common keys among the records that the attempt sent to its exchanges. It is used only for display.
	Frequent []Frequent `json:"frequent,omitempty"`
	// Folded has an entry for each exchange with a combiner whose partitions are coalesced.
	Folded []Folded `json:"-"`
	// Checksums show whether two attempts of the task have written the same records: see package checks.
	Checksums Checksums `json:"-"`
}

// Frequent is a hot key: one that is common among the records that an attempt sent to an exchange. All its records go to one partition.
type Frequent struct {
	Exchange int     `json:"exchange"` // node
	Key      string  `json:"key"`      // as text, shortened
	Share    float64 `json:"share"`    // of these records, estimated from a sample
}

// ShuffleOutput is what an attempt wrote for one exchange.
type ShuffleOutput struct {
	Exchange int `json:"exchange"` // node
	// Bytes is the size of the rows, by partition. It is zero for a partition without rows. It depends only on the rows, not on how they
	// are divided into frames. However, a combiner writes more rows if it has little memory.
	Bytes []int64 `json:"bytes"`
}

// pieceRuns is the number of runs of rows in the sample of a piece. It decides the ranges of a sort, which later checkpoints may hold. A program
// that changes it must not resume from their pieces.
const pieceRuns = 8

// SampleRows returns the runs of rows [from, to) that a task reads of a piece with that many rows. They depend on nothing else.
func (t *Task) SampleRows(rows int64) (runs [][2]int64) {
	if t.Weight <= 1 || rows < pieceRuns {
		return [][2]int64{{0, rows}}
	}
	length := max(int64(float64(rows/pieceRuns)/t.Weight), 1)
	for k := range int64(pieceRuns) {
		runs = append(runs, [2]int64{rows / pieceRuns * k, rows/pieceRuns*k + length})
	}
	return runs
}
