package aggregate

import (
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
)

// A combiner empties its table if the views in it may keep minWaste bytes in memory, and maxWaste times the table's own size. That happens
// after a selective filter. It adds less than a hundredth of the input to the shuffle.
const (
	minWaste = 4 << 20
	maxWaste = 128
)

// pointedBytes counts what the accumulators of a combiner point to, if their type has strings or slices. That is what a new
// accumulator points to, what the values point to that are added to it later, and what the values may be views of. It
// sees what Add allocates in addition only as Fold.Grows.
type pointedBytes struct {
	task       *exec.Task
	acc        func(unsafe.Pointer) int64 // nil if there is nothing to count
	value      func(unsafe.Pointer) int64 // nil if values point to nothing
	valueBytes int64
	grows      int64

	empty, counted exec.Views // Task.Views when the table was last empty, and at the last count
	wasteful       bool       // the table has to be emptied before the next records; their views are not counted then
}

func newPointedBytes(t *exec.Task, x *Keyed, acc reflect.Type) pointedBytes {
	return pointedBytes{
		task: t, acc: batch.RowPointed(acc), value: batch.RowPointed(x.Value.Type), valueBytes: int64(x.Value.Type.Size()), grows: x.Fold.Grows,
		empty: t.Views(), counted: t.Views(),
	}
}

// reset says that the table is new, so earlier batches do not count.
func (p *pointedBytes) reset() { p.empty, p.counted = p.task.Views(), p.task.Views() }

// emptied says that the accumulators have been written.
func (p *pointedBytes) emptied() { p.empty, p.wasteful = p.counted, false }

// count adds to the table's memory what values have brought to its accumulators.
func (p *pointedBytes) count(table *hashtable.Table, f *Folding) {
	if p.acc == nil {
		return
	}
	bytes := p.grows * int64(len(f.Fresh))
	for i, fresh := range f.Fresh {
		switch {
		case fresh:
			bytes += p.acc(f.Acc(i))
		case p.value != nil:
			bytes += p.value(f.Value(i))
		default:
			bytes += p.valueBytes
		}
	}
	held, viewed := p.counted.Since(p.empty), p.task.Views().Since(p.empty)
	p.counted = p.task.Views()
	own := table.Bytes() - held + bytes
	// After a long stretch without records, the bytes would overdraw the memory of all tasks.
	if p.wasteful = p.value != nil && viewed > max(minWaste, maxWaste*own) || viewed-held > p.task.Share.Sure(); !p.wasteful {
		bytes += viewed - held
	}
	table.Hold(bytes)
}
