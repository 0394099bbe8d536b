package exec

import (
	"errors"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/batch"
	"fletch/engine/budget"
	"fletch/engine/exec/hashtable"
)

// minRunBytes is the smallest amount worth spilling as a run. Each run costs memory and a seek when it is read.
const minRunBytes = 1 << 20

// grant takes n more bytes for an operator that can release held bytes by spilling. It returns false if the operator must spill
// first and retry. If spilling would make only a small run, grant waits instead. Small runs would not help if others hold the
// memory until the end, such as a side input or another operator of the task: every few records would become a run.
func (t *Task) grant(n, held int64) (granted bool, err error) {
	if t.Share.Take(n) {
		return true, nil
	}
	if held > 0 && !t.small(held+n) {
		return false, nil
	}
	return true, t.await(n)
}

// small reports whether a run with so many bytes would be too small to be worth spilling.
func (t *Task) small(bytes int64) bool { return bytes <= min(minRunBytes, t.Share.Sure()/2) }

// await takes n bytes that the caller cannot do without, and waits for them. The caller has released what it can. If that is not
// enough, await empties the tables of the task's combiners.
//
// Other operators of the task may hold the rest of the share until the end, as one does that feeds its groups downstream. The
// caller still gets up to half of the share's guaranteed minimum then, which overdraws the share. If it needs more, its records
// are too large, and await returns that as an error of the current operator.
func (t *Task) await(n int64) error {
	granted := n == 0 || t.Share.Take(n)
	for !granted && t.emptyLargest(nil) {
		granted = t.Share.Take(n)
	}
	if granted {
		return nil
	}
	t.Progress.Waits.Store(true)
	err := t.Share.Await(t.Coroutine, n)
	t.Progress.Waits.Store(false)
	tooLarge, ok := errors.AsType[*budget.TooLargeError](err)
	switch {
	case !ok:
		return err
	case n <= t.Share.Sure()/2:
		t.Share.Must(n)
		return nil
	default:
		return t.blame(tooLarge, nil)
	}
}

// awaitReserve waits until a table has room for keys. The next call of Reserve returns true.
func awaitReserve(t *Task, table *hashtable.Table, keys *batch.Vector) error {
	if err := t.await(table.Missing(keys)); err != nil {
		return err
	}
	table.Grow(keys)
	return nil
}

// emptyLargest empties the largest table of the task's combiners. The argument by is the combiner that needs the memory, or nil if
// another operator does. It returns false if no combiner holds any memory.
func (t *Task) emptyLargest(by *combiner) bool {
	var largest *combiner
	most := int64(0)
	for _, c := range t.combiners {
		if n := c.held(); n > most {
			largest, most = c, n
		}
	}
	if largest == nil {
		return false
	}
	op, row := t.op, t.row
	t.check(largest.empty(largest != by))
	t.op, t.row = op, row
	return true
}

// Buffers is the memory that the sources of a task hold, or its sinks. They are not part of this package, and may work on other
// goroutines than the task's coroutine. The two are counted apart, as a sink may take what is free, and does not give it back on demand.
type Buffers struct {
	task *Task
	held *atomic.Int64
}

// Buffers returns the memory of the sinks if sinks is true, and otherwise that of the sources.
func (t *Task) Buffers(sinks bool) Buffers {
	if sinks {
		return Buffers{t, &t.sinkBytes}
	}
	return Buffers{t, &t.sourceBytes}
}

// Hold takes n bytes, and waits for them. It fails with a *budget.TooLargeError if the buffers would take more than the share's
// guaranteed minimum.
func (b Buffers) Hold(n int64) error {
	if b.TryHold(n) {
		return nil
	}
	if all, sure := b.held.Load()+n, b.task.Share.Sure(); all > sure {
		return &budget.TooLargeError{Bytes: all, Share: sure}
	}
	err := b.task.await(n)
	if err == nil {
		b.held.Add(n)
	}
	return err
}

// TryHold takes n bytes if they are free. Like Drop, it may be called from any goroutine.
func (b Buffers) TryHold(n int64) bool {
	if !b.task.Share.Take(n) {
		return false
	}
	b.held.Add(n)
	return true
}

// Drop gives back n bytes.
func (b Buffers) Drop(n int64) {
	b.held.Add(-n)
	b.task.Share.Give(n)
}

// Alive reports progress during long work that yields no records. A task without progress counts as stuck. It may be called from
// any goroutine.
func (t *Task) Alive() { t.Progress.Steps.Add(1) }

// Counted returns the allocator of a task, which takes what it allocates from the task's share. It never refuses, as its callers
// cannot do without the bytes. Instead the share is overdrawn, and refuses the next request of an operator.
func Counted(allocator memory.Allocator, share *budget.Share) memory.Allocator {
	return &counted{allocator, share}
}

type counted struct {
	memory.Allocator
	share *budget.Share
}

func (a *counted) Allocate(bytes int) []byte {
	a.share.Must(int64(bytes))
	return a.Allocator.Allocate(bytes)
}

func (a *counted) Reallocate(bytes int, b []byte) []byte {
	if grown := int64(bytes - len(b)); grown > 0 {
		a.share.Must(grown)
	} else {
		a.share.Give(-grown)
	}
	return a.Allocator.Reallocate(bytes, b)
}

func (a *counted) Free(b []byte) {
	a.Allocator.Free(b)
	a.share.Give(int64(len(b)))
}
