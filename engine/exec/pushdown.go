package exec

import (
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/keyset"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/plan/where"
)

// Restricted is a Source that can read less if it knows what its consumers need.
type Restricted interface {
	// Restrict is called at most once, before the first Next.
	Restrict(Pushdown)
}

// Pushdown is what a source may leave out. It may ignore any part.
type Pushdown struct {
	Restrictions []Restriction
	// Top, if not zero, says that all rows of the stage compete for so many places, in the order of the restriction that has a Cutoff.
	Top int
	// Summarized, if not nil, lets the source replace many rows by two. These have the least and the greatest value of each column of integers,
	// decimals, dates or times, and any values in the others. The source passes the number of rows that are thereby left out.
	Summarized func(rows int64)
	// RealignBytes lets the source move the boundaries between splits by up to so much, in the same way for all. It is the same for all tasks
	// of a stage.
	RealignBytes int64
}

// Restriction is a condition on a column of the batches, without which a row has no effect. It has Keys or a Cutoff.
type Restriction struct {
	Column int
	Nulls  bool // match
	// Keys has signed integers, dates, or the TextKeys of strings. It must not be changed.
	Keys *keyset.Set
	// Dropped is increased by the number of rows that the source leaves out because of Keys. Only the task's coroutine may do so. It may
	// be nil.
	Dropped *int64
	// Cutoff returns the last value that is still wanted, or nil for all. It changes while the source is read. NaN is the greatest float.
	Cutoff     func() *where.Value
	Descending bool
}

// TextKey returns the integer that stands for a string in Restriction.Keys: its hash as a key.
func TextKey(s string) int64 {
	return int64(batch.HashBytes(zerocopy.StringBytes(s)))
}

// Wanted is a restriction of the field at an offset of the records. Its Column is not set.
type Wanted struct {
	Offset uintptr
	Restriction
}

// restrict lets the source skip the records that a stream does not want. These may be damaged, or make a function fail. Whether they are
// skipped depends on the memory and on other tasks, so a job that lists such records reads them all.
func (t *Task) restrict(typ *Type, to Stream) {
	src, ok := t.source.(Restricted)
	if !ok {
		return
	}
	var p Pushdown
	if !t.program.PinsPlacement() {
		p.RealignBytes = t.RealignBytes
	}
	// A conversion might refuse a bound that is not exact, and bounds leave out nulls.
	if t.MaxFailed == 0 && !t.Sampled && !typ.codec.Converts() && !typ.codec.ZeroesNulls() {
		p.Summarized = to.Summarized
	}
	if to.Top != nil && !t.Sampled {
		p.Top = to.Top.N
	}
	if t.MaxFailed == 0 && to.Wants != nil {
		for _, w := range to.Wants() {
			if w.Column, ok = typ.codec.ColumnAt(w.Offset); ok {
				p.Restrictions = append(p.Restrictions, w.Restriction)
			}
		}
	}
	src.Restrict(p)
}
