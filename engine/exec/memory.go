package exec

import (
	"errors"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/budget"
)

// minRunBytes is the smallest amount worth spilling as a run. Each run costs memory and a seek when it is read.
const minRunBytes = 1 << 20

// Grant takes n more bytes for an operator that can release held bytes by spilling. It returns false if the operator must spill
// first and retry. If spilling would make only a small run, Grant waits instead. Small runs would not help if others hold the
// memory until the end, such as a side input or another operator of the task: every few records would become a run.
func (t *Task) Grant(n, held int64) (granted bool, err error) {
	if t.Share.Take(n) {
		return true, nil
	}
	if held > 0 && !t.SmallRun(held+n) {
		return false, nil
	}
	return true, t.Await(n)
}

// SmallRun reports whether a run with so many bytes would be too small to be worth spilling.
func (t *Task) SmallRun(bytes int64) bool { return bytes <= min(minRunBytes, t.Share.Sure()/2) }

// Await takes n bytes that the caller cannot do without, and waits for them. The caller has released what it can. If that is not
// enough, Await empties the tables of the task's combiners.
//
// Other operators of the task may hold the rest of the share until the end, as one does that feeds its groups downstream. The
// caller still gets up to half of the share's guaranteed minimum then, which overdraws the share. If it needs more, the task
// borrows. If even the whole pool is too small, Await returns that as an error of the current operator.
func (t *Task) Await(n int64) error {
	granted := n == 0 || t.Share.Take(n)
	for !granted && t.EmptyLargest(nil) {
		granted = t.Share.Take(n)
	}
	if granted {
		return nil
	}
	err := t.Share.Await(t.Coroutine, n)
	tooLarge, ok := errors.AsType[*budget.TooLargeError](err)
	if !ok {
		return err
	}
	most := t.Share.Most()
	if n > most/2 && n > most-t.Share.Used() {
		return t.Blame(&budget.TooLargeError{Bytes: tooLarge.Bytes, Share: most}, nil)
	}
	if err = t.Share.Borrow(t.Coroutine, min(tooLarge.Bytes, 2*n)); err == nil {
		t.Share.Must(n)
	}
	return err
}

// awaitGrowth is Await for memory that grows in steps, and has all bytes after this one. It borrows for the next steps too. Otherwise many
// tasks would get halfway, and wait for each other.
func (t *Task) awaitGrowth(n, all int64) error {
	if sure := t.Share.Sure(); all > sure {
		if err := t.Share.Borrow(t.Coroutine, max(all+sure/2, min(4*sure, t.Share.Most()/2))); err != nil {
			return err
		}
	}
	return t.Await(n)
}

// Combiner is an operator that can release its memory whenever another operator needs it, by writing to the shuffle early.
type Combiner interface {
	// Held returns the memory that Empty may release.
	Held() int64
	// Empty writes what the combiner holds. If others is true, another operator needs the memory.
	Empty(others bool) error
}

// AddCombiner registers a combiner until the run ends.
func (t *Task) AddCombiner(c Combiner) { t.combiners = append(t.combiners, c) }

// EmptyLargest empties the largest table of the task's combiners. The argument by is the combiner that needs the memory, or nil if
// another operator does. It returns false if no combiner holds any memory.
func (t *Task) EmptyLargest(by Combiner) bool {
	var largest Combiner
	most := int64(0)
	for _, c := range t.combiners {
		if n := c.Held(); n > most {
			largest, most = c, n
		}
	}
	if largest == nil {
		return false
	}
	op, row := t.op, t.row
	t.AbortOn(largest.Empty(largest != by))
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

// Hold takes n bytes, and waits for them. It fails with a *budget.TooLargeError if the buffers would take more than the whole pool.
func (b Buffers) Hold(n int64) error {
	if b.TryHold(n) {
		budget.CollectBeforeGrowth(n)
		return nil
	}
	all, most := b.held.Load()+n, b.task.Share.Most()
	if all > most {
		return &budget.TooLargeError{Bytes: all, Share: most}
	}
	err := b.task.awaitGrowth(n, all)
	if err == nil {
		b.held.Add(n)
		budget.CollectBeforeGrowth(n)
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

// WithSeat calls f with a share of the memory like that of an ordinary task, in place of the task's own.
func (t *Task) WithSeat(f func() error) error {
	own := t.Share
	t.Progress.Waits.Store(true)
	seat, err := own.Pool().Join(t.Coroutine)
	t.Progress.Waits.Store(false)
	if err != nil {
		return err
	}
	t.Share, seat.Waits = seat, own.Waits
	defer func() {
		t.Share = own
		t.metrics.PeakBytes = seat.Peak()
		seat.Close()
	}()
	return f()
}
