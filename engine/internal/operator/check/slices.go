package check

import (
	"errors"
	"reflect"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/layout"
)

// A checked run finds functions that change slices, maps or pointers' targets which others read too: those that the function was given, or
// has passed on. Records are hashed when an operator hands them to the next one. The hashes of the latest records are compared
// before and after each such call. So it is clear which function has run in between.

const (
	// comparedRecords is how many of the latest records are compared, and comparedBytes how large they may be in total. At least
	// one record is compared.
	comparedRecords = 32
	comparedBytes   = 16 << 10
	// Comparing takes time at each call. After the first comparedFirst records of a run, only comparedLater records are compared:
	// functions that change older ones have been found by then.
	comparedFirst = 4096
	comparedLater = 2
)

// errChanged is a mistake that changes the result only if others read the same slice.
var errChanged = errors.New("the function changes a slice, a map or a pointer's target that it was given or has passed on, and that others may read: " +
	"clone it first (slices.Clone, maps.Clone)")

// trackedRecord is a record of any type with its hash when it was handed on.
type trackedRecord struct {
	hasher *hasher
	rec    unsafe.Pointer
	sum    uint64
}

func (r *trackedRecord) changed() bool { return r.hasher.sumOf(r.rec) != r.sum }

// hasher hashes records of one type.
type hasher struct {
	latest  *trackedRecords
	layout  *layout.Layout
	keyer   *batch.RowKeyer
	scratch []byte
}

func newHasher(t *exec.Task, typ reflect.Type) *hasher {
	keyer, err := batch.RowKeyerOf(typ)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	return &hasher{latest: latestOf(t), layout: layout.Of(typ), keyer: &keyer}
}

// newSliceHasher is newHasher for types with slices, maps or pointers. It returns nil for other types, as their records cannot change.
func newSliceHasher(t *exec.Task, typ reflect.Type) *hasher {
	if batch.RowOwner(typ) == nil {
		return nil
	}
	return newHasher(t, typ)
}

func (h *hasher) sumOf(rec unsafe.Pointer) uint64 {
	h.scratch = h.keyer.Append(h.scratch[:0], rec)
	return batch.HashBytes(h.scratch)
}

// track adds a copy of a record to the latest ones.
func (h *hasher) track(rec unsafe.Pointer) trackedRecord {
	r := trackedRecord{hasher: h, rec: h.layout.Make(1).First, sum: h.sumOf(rec)}
	h.layout.Copy(r.rec, rec)
	h.latest.add(r, len(h.scratch))
	return r
}

// trackedRecords are the latest records that a run has handed from one operator to the next.
type trackedRecords struct {
	records []trackedRecord
	sizes   []int // by record
	bytes   int   // the sum of sizes
	seen    int   // records, including those that were removed
}

func latestOf(t *exec.Task) *trackedRecords { return exec.StateOf[trackedRecords](t.RunState()) }

// add adds a record and removes the oldest ones if there are too many.
func (l *trackedRecords) add(r trackedRecord, bytes int) {
	l.records, l.sizes, l.bytes = append(l.records, r), append(l.sizes, bytes), l.bytes+bytes
	l.seen++
	most := comparedRecords
	if l.seen > comparedFirst {
		most = comparedLater
	}
	for len(l.records) > most || l.bytes > comparedBytes && len(l.records) > 1 {
		l.bytes -= l.sizes[0]
		l.records, l.sizes = l.records[1:], l.sizes[1:]
	}
}

// check fails the run if one of the latest records, or of more, has changed. The function of node has run since the
// last check.
func (l *trackedRecords) check(t *exec.Task, node int, more ...trackedRecord) {
	for _, records := range [][]trackedRecord{l.records, more} {
		for _, r := range records {
			if r.changed() {
				t.Fail(node, errChanged)
			}
		}
	}
}

// Slices returns a stream of the records of node that feeds out, the stream of the operator reader. It finds out whether one
// of the two changes slices that others read.
func Slices(t *exec.Task, node, reader int, out exec.Stream) exec.Stream {
	typ := t.Program()[node].Out
	h, latest := newSliceHasher(t, typ.Type), latestOf(t)
	return exec.Stream{Consume: t.Each(typ, func(one exec.Vector) bool {
		latest.check(t, node)
		var current []trackedRecord
		if h != nil {
			current = []trackedRecord{h.track(one.First)} // downstream operators may push it out of the latest records
		}
		more := out.Consume(one)
		latest.check(t, reader, current...)
		return more
	})}
}

// Values returns f, which takes the values of a group. It finds out whether f changes them.
func Values(t *exec.Task, typ reflect.Type, f func(value unsafe.Pointer) bool) func(value unsafe.Pointer) bool {
	h := newSliceHasher(t, typ)
	if h == nil {
		return f
	}
	return func(value unsafe.Pointer) bool {
		r := h.track(value)
		more := f(value)
		h.latest.check(t, t.Stage().Root, r)
		return more
	}
}

// SideInput returns a stream that finds out whether a node's function changes the records that all returns. All calls of the
// function are given these. There may be many of them, so they are compared only now and then.
func SideInput(t *exec.Task, node int, stream exec.Stream, typ *exec.Type, all func() exec.Records) exec.Stream {
	h := newHasher(t, typ.Type)
	sum := func() (sum uint64) {
		records := all()
		for i := range records.Len {
			sum = sum*31 + h.sumOf(typ.Values(records.First).At(i))
		}
		return sum
	}
	var first uint64
	calls, known := 0, false
	compare := func() error {
		if !known {
			first, known = sum(), true
		} else if sum() != first {
			t.Enter(node)
			return t.Blame(errChanged, nil)
		}
		calls = 0
		return nil
	}
	return exec.Stream{Consume: func(v exec.Vector) bool {
		if !known {
			t.Enter(node)
			t.AbortOn(compare())
		}
		more := stream.Consume(v)
		if calls++; calls*comparedRecords >= all().Len {
			t.AbortOn(compare())
		}
		return more
	}, Finish: func() error {
		if !known {
			return nil
		}
		return compare()
	}}
}
