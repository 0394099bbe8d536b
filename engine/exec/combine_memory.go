package exec

import (
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// pointedBytes counts what the accumulators of a combiner point to, if their type has strings or slices. That is what a new
// accumulator points to, what the values point to that are added to it later, and the batches that values may be views of. It
// sees what Add allocates in addition only as Fold.Grows.
type pointedBytes struct {
	task       *Task
	acc        func(unsafe.Pointer) int64 // nil if there is nothing to count
	value      func(unsafe.Pointer) int64 // nil if values point to nothing
	valueBytes int64
	grows      int64
	decoded    int64 // Task.decoded at the last count
}

func newPointedBytes(t *Task, x *Keyed) pointedBytes {
	return pointedBytes{
		task: t, acc: batch.RowPointed(x.Acc), value: batch.RowPointed(x.Value.Type), valueBytes: int64(x.Value.Type.Size()), decoded: t.decoded,
		grows: x.Fold.Grows,
	}
}

// reset says that the table is new, so earlier batches do not count.
func (p *pointedBytes) reset() { p.decoded = p.task.decoded }

// count adds to the table's memory what values have brought to its accumulators.
func (p *pointedBytes) count(table *hashtable.Table, f *Folding) {
	if p.acc == nil {
		return
	}
	bytes := p.task.decoded - p.decoded + p.grows*int64(len(f.Fresh))
	p.decoded = p.task.decoded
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
	table.Hold(bytes)
}
