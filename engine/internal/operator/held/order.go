package held

import (
	"encoding/binary"
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// Order makes the sort keys of one task. The zero value is no order.
type Order struct {
	Key exec.SortKey
	// fixed makes the same keys for a vector of records at a time. It is nil unless all keys have the same small size, as
	// those of numbers and times do.
	fixed *fixedKeys
}

// Criterion is one column of an Order.
type Criterion struct {
	Type       reflect.Type // of the column, which must be a supported key
	Get        func(value, rec unsafe.Pointer)
	Descending bool
	// Field is what Get returns, if it is known to do nothing else. Otherwise it is zero.
	Field batch.KeyField
}

// orderColumn is a Criterion with room for its values.
type orderColumn struct {
	Criterion
	keyer  batch.RowKeyer
	values layout.Values
}

// maxFixedBytes limits the keys of fixedKeys.
const maxFixedBytes = 32

// NewOrder returns the order of a node. The criteria apply to the value at an offset of each record.
func NewOrder(t *exec.Task, node int, criteria []Criterion, offset uintptr) Order {
	columns := make([]orderColumn, len(criteria))
	size, isFixed := 0, true
	for i, c := range criteria {
		keyer, err := batch.RowKeyerOf(c.Type)
		t.AbortOn(err)
		columns[i] = orderColumn{c, keyer, layout.Of(c.Type).Make(1)}
		_, immutable := batch.Texts(c.Type) // otherwise Get may reuse the memory of its last result
		size, isFixed = size+keyer.PartBytes(), isFixed && immutable && keyer.PartBytes() > 0
	}
	order := Order{Key: func(dst []byte, rec unsafe.Pointer) []byte {
		t.Enter(node)
		for i := range columns {
			c, start := &columns[i], len(dst)
			c.Get(c.values.First, unsafe.Add(rec, offset))
			dst = c.keyer.AppendPart(dst, c.values.First)
			for k := start; c.Descending && k < len(dst); k++ {
				dst[k] = ^dst[k]
			}
		}
		return dst
	}}
	if isFixed && size <= maxFixedBytes {
		order.fixed = &fixedKeys{task: t, node: node, offset: offset, columns: columns, size: size}
	}
	return order
}

// fixedKeys encodes keys of a fixed size, one column at a time.
type fixedKeys struct {
	task    *exec.Task
	node    int
	offset  uintptr
	columns []orderColumn
	size    int
	keys    []byte // of a vector; nil before the first one
}

// fixedStride is the distance of encoded keys. Columns are written as whole words, so they need spare bytes.
const fixedStride = maxFixedBytes + 8

// encode returns the keys of n records, each followed by undefined bytes. From is the row of the first record.
func (f *fixedKeys) encode(recs layout.Values, from, n int) []byte {
	if f.keys == nil {
		f.keys = make([]byte, exec.VectorRows*fixedStride)
		for i, c := range f.columns {
			f.columns[i].values = layout.Of(c.Type).Make(exec.VectorRows)
		}
	}
	f.task.Enter(f.node)
	at := 0
	for i := range f.columns {
		c := &f.columns[i]
		values, end := f.valuesOf(c, recs.Field(f.offset), from, n), at+c.keyer.PartBytes()
		c.keyer.PutParts(f.keys[at:], fixedStride, values.First, values.Stride, n)
		for ; c.Descending && at < end; at += 8 {
			for row := range n {
				word := f.keys[row*fixedStride+at:]
				binary.LittleEndian.PutUint64(word, ^binary.LittleEndian.Uint64(word))
			}
		}
		at = end
	}
	return f.keys
}

func (f *fixedKeys) valuesOf(c *orderColumn, recs layout.Values, from, n int) layout.Values {
	if c.Field.Type != nil {
		return recs.Field(c.Field.Offset)
	}
	for i := range n {
		f.task.Advance()
		f.task.SetRow(from + i)
		c.Get(c.values.At(i), recs.At(i))
	}
	f.task.SetRow(-1)
	return c.values
}
