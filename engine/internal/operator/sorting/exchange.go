package sorting

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
)

// Exchange is both sides of an exchange that divides records by ranges of a key, and sorts each partition.
type Exchange struct {
	node   int
	typ    *exec.Type
	serial *exec.Serial // nil if the records are flat
}

// NewExchange returns the exchange of a node. The type is nil if the job has a mistake.
func NewExchange(node int, typ *exec.Type) *Exchange {
	x := &Exchange{node: node, typ: typ}
	if typ != nil {
		x.serial = exec.SerialRecords(typ)
	}
	return x
}

// Schema returns the columns that the exchange moves.
func (x *Exchange) Schema() *arrow.Schema {
	if x.serial != nil {
		return x.serial.Moved.Schema()
	}
	return x.typ.Schema()
}

// Write returns the stream that writes records to the partitions between bounds, which are in order.
func (x *Exchange) Write(t *exec.Task, port exec.Port, key exec.SortKey, bounds exec.Records) exec.Stream {
	if x.serial == nil {
		return writeEach(t, x.node, port, x.typ, rangeOf(t, x.node, key, bounds))
	}
	moved := x.serial.Moved
	out, partition := exec.NewBatcher(t, x.node, port, moved.Codec()), rangeOf(t, x.node, x.serial.SortKey, bounds)
	return x.serial.Collect(t, x.node, key, func(first unsafe.Pointer, n int) {
		for i := range n {
			out.Assign(partition(moved.Values(first).At(i)))
		}
		t.AbortOn(out.AddRows(first, n))
	}, out.Write)
}

// Pull feeds the records of a partition to a stream. Order must be that of Write's key.
func (x *Exchange) Pull(t *exec.Task, src exec.Source, order held.Order, to exec.Stream) error {
	if x.serial == nil {
		return Sort(t, x.node, src, x.typ, order, to)
	}
	return Sort(t, x.node, src, x.serial.Moved, held.Order{Key: x.serial.SortKey}, x.serial.Decoding(t, to))
}
