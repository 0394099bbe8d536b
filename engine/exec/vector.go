package exec

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/layout"
)

const (
	// VectorRows is the most records of a Vector. So many rows are moved between columns and Go values at a time, few enough to stay in the L1 cache.
	VectorRows = 256
	// VectorBytes limits the size of rows that are collected for that. Large rows end a vector early.
	VectorBytes = 64 << 10
	// LargeBytes is the size from which a record counts towards VectorBytes, in loops where adding up all sizes would take too
	// long. A vector of smaller records is never larger than VectorBytes.
	LargeBytes = VectorBytes / VectorRows
	// BatchBytes is the size at which collected rows become a batch.
	BatchBytes = 256 << 10
)

// Vector is from one to VectorRows adjacent records. It is valid during the call that gets it, and must not be changed.
//
// A record that passes through nested calls is copied for each of them, which takes longer than most functions of a job. With
// vectors, each operator has a loop of its own.
type Vector struct {
	First unsafe.Pointer
	// Rows has the row of the source's batch that each record came from, for Task.SetRow. Its length is the number of records.
	Rows []int32
	// Owned is set if the records are Owned, whatever the linker has traced: they are copies.
	Owned bool
}

// NewVector returns n adjacent records that come from no row of a batch.
func NewVector(first unsafe.Pointer, n int) Vector { return Vector{First: first, Rows: noRows[:n]} }

// cut returns the records from one up to another.
func (v Vector) cut(typ *Type, from, to int) Vector {
	return Vector{typ.Values(v.First).At(from), v.Rows[from:to], v.Owned}
}

// vectorBuffer is the memory of an operator's vectors, which it fills again and again.
type vectorBuffer struct {
	layout.Values
	typ   *Type
	rows  int
	stale bool // it still has a full vector
}

func (r *Type) newBuffer(n int) vectorBuffer { return vectorBuffer{Values: r.Make(n), typ: r, rows: n} }

// used follows the use of the first n records. Later vectors may be too short to overwrite them, and each may keep another batch in memory.
// So it clears them, except for a full vector, which is usually followed by another one. The next short or empty one clears that too.
func (b *vectorBuffer) used(n int) {
	switch {
	case b.typ.plain && len(b.typ.texts) == 0:
	case n == b.rows && n > 1:
		b.stale = true
	case b.stale:
		b.typ.Clear(b.First, b.rows)
		b.stale = false
	default:
		b.typ.Clear(b.First, n)
	}
}

// noRows are the rows of a vector whose records come from no row of a batch.
var noRows = func() (rows [VectorRows]int32) {
	for i := range rows {
		rows[i] = -1
	}
	return rows
}()

// Stream is a consumer of records, with what follows the last one.
type Stream struct {
	// Consume takes a vector. It returns false when it wants no more.
	Consume func(Vector) bool
	// Batches replaces Consume for records that stay in columns up to their sink.
	Batches func(arrow.Record) error
	// Finish passes on what the consumer has collected. It is nil if the consumer collects nothing.
	Finish func() error
	// Wants returns conditions without which a record has no effect on the result, so that a source need not decode it. It may be nil.
	Wants func() []Wanted
	// Top is set if the consumer keeps only the first records of an order.
	Top *Top
	// EarlyFilter is set if the consumer is a filter, or leads to one.
	EarlyFilter *EarlyFilter
	// Summarized is set if the consumer needs only the number of records and the extremes of their fields: see Pushdown.
	Summarized func(rows int64)
}

// Each returns the consumer that calls f with one record at a time. If it were inlined, nothing would be inlined in its result.
//
//go:noinline
func (t *Task) Each(typ *Type, f func(one Vector) bool) func(Vector) bool {
	return func(v Vector) bool {
		for i, row := range v.Rows {
			t.Advance()
			t.row = int(row)
			if !f(v.cut(typ, i, i+1)) {
				return false
			}
		}
		return true
	}
}

// vectorLimit returns how many results of a function may exist before the next operator gets the first one.
func (t *Task) vectorLimit(typ *Type) int {
	if !typ.plain {
		return 1
	}
	return t.vectorRows(typ)
}

// vectorRows returns how many records of a type an operator puts into a vector.
func (t *Task) vectorRows(typ *Type) int {
	return min(t.blamedRows(), max(VectorBytes/max(int(typ.Size), 1), 1))
}

// blamedRows is the size of vectors for an operator that calls functions of the job. In a search or a checked run, a failure has to
// belong to the current record.
func (t *Task) blamedRows() int {
	if t.Search != nil || t.Check || t.singly {
		return 1
	}
	return VectorRows
}
