package join

import (
	"cmp"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/diag/tally"
)

// A filter that may pause judges itself after each trialRows records. Testing a key and gathering the records that pass costs up to a
// quarter of what a join spends on a record. Records often come in clusters, so a filter that has dropped fewer tries again later.
const (
	trialRows  = 4096
	pausedRows = 31 * trialRows
)

// keyFilter drops most records of an exchange whose keys are not in another exchange. Which records it drops decides how the tasks
// downstream are cut. So that depends only on the rows of the other exchange, unless the plan allows pauses.
type keyFilter struct {
	task        *exec.Task
	node, other int // the exchanges
	in, of      *keyed.Side
	size        filterSize
	constant    bool // the other exchange is: see Operator.Constant

	keyer   *keyed.Keyer
	sets    *filterSets // nil before its first use
	dropped *int64

	trial  struct{ rows, dropped int } // since it has last judged itself
	paused int                         // for so many more records

	// Of the current vector:
	filterKeys
	numbers [exec.VectorRows]int32
}

// feed returns the stream that passes on the records that may have a match.
func (f *keyFilter) feed(to exec.Stream) exec.Stream {
	f.keyer = f.in.NewKeyer()
	f.dropped = f.task.CountOf(tally.Key{Kind: tally.JoinDropped, Node: f.node, By: f.other})
	wants := func() []exec.Wanted {
		if to.Wants == nil {
			return f.wants()
		}
		return append(f.wants(), to.Wants()...)
	}
	return exec.Stream{Consume: selecting(f.in.Type, f.matching, to.Consume), Finish: to.Finish, Wants: wants}
}

// selecting returns the consumer that passes on some records of each vector. choose returns their numbers, in increasing order.
func selecting(typ *exec.Type, choose func(exec.Vector) []int32, to func(exec.Vector) bool) func(exec.Vector) bool {
	kept := typ.Make(exec.VectorRows).First
	var rows [exec.VectorRows]int32
	return func(v exec.Vector) bool {
		numbers := choose(v)
		switch len(numbers) {
		case len(v.Rows):
			return to(v)
		case 0:
			return true
		}
		typ.Gather(kept, typ.Values(v.First), numbers)
		for i, number := range numbers {
			rows[i] = v.Rows[number]
		}
		more := to(exec.Vector{First: kept, Rows: rows[:len(numbers)]})
		typ.Clear(kept, len(numbers))
		return more
	}
}

// matching returns the numbers of the records that may have a match. A source may have dropped some of the others.
func (f *keyFilter) matching(v exec.Vector) []int32 {
	n := len(v.Rows)
	if f.paused > 0 {
		f.paused -= n
		return exec.Numbers(f.numbers[:n])
	}
	numbers := withKeys(f.in, v.First, f.inSets(v.First, n))
	*f.dropped += int64(n - len(numbers))
	f.judge(n, n-len(numbers))
	return numbers
}

// judge counts a tested vector, and pauses the filter if it does not pay.
func (f *keyFilter) judge(rows, dropped int) {
	trial := &f.trial
	if trial.rows, trial.dropped = trial.rows+rows, trial.dropped+dropped; trial.rows < trialRows {
		return
	}
	if trial.dropped < trial.rows/4 && f.task.Stage().PausesFilters && !f.task.Repeatable() {
		f.paused = pausedRows
	}
	trial.rows, trial.dropped = 0, 0
}

// inSets returns the numbers of those of some records whose keys are in the sets.
func (f *keyFilter) inSets(first unsafe.Pointer, rows int) []int32 {
	set, n := f.load().whole, 0
	if set.Min > set.Max {
		return nil
	}
	for i, k := range f.keysOf(f.keyer, first, rows) {
		f.numbers[n] = int32(i)
		if uint64(k)-uint64(set.Min) <= uint64(set.Max)-uint64(set.Min) {
			n += int(set.Has(k))
		}
	}
	if part := f.sets.part; part != nil { // what is dropped must not depend on whether the source could do so
		f.in.IntegersOf(f.in.Parts[0], f.keys[:rows], first)
		return slices.DeleteFunc(f.numbers[:n], func(i int32) bool { k := f.keys[i]; return k < part.Min || k > part.Max || part.Has(k) == 0 })
	}
	return f.numbers[:n]
}

// withKeys keeps the numbers of the records that have a key.
func withKeys(in *keyed.Side, first unsafe.Pointer, numbers []int32) []int32 {
	if in.Valid == nil {
		return numbers
	}
	recs := in.Type.Values(first)
	return slices.DeleteFunc(numbers, func(i int32) bool { return !in.HasKey(recs.At(int(i))) })
}

func (f *keyFilter) wants() []exec.Wanted {
	if len(f.in.Parts) == 0 {
		return nil
	}
	wanted := f.in.Wanted(f.in.Parts[0], cmp.Or(f.load().part, f.load().whole))
	wanted.Dropped = f.dropped
	return []exec.Wanted{wanted}
}
