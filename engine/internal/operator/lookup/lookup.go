// Package lookup runs engine.Lookup: it indexes a side input by key, once for all attempts of a process, and finds
// single keys in it for the job's functions. The tables of joins, which are probed a vector at a time and may spill,
// are in package join.
package lookup

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/layout"
)

// Operator describes a table.
type Operator struct {
	Exchange int        // has all of its records
	Pairs    *exec.Type // of these, a KV
}

// Reader finds keys in a table, for one task.
type Reader struct {
	// Key is where the caller stores the key for Find.
	Key unsafe.Pointer

	table   *table
	keyer   batch.RowKeyer
	encoded []byte
	values  layout.Values // of the table's records

	// These are set if values have to be copied.
	clone     clone.Func
	valueType *layout.Layout
	copied    unsafe.Pointer
}

// opened has the sizes of the tables that a run has opened, by exchange.
type opened struct{ bytes map[int]int64 }

// Open returns a reader, and first builds the table unless the process has it. It unwinds the run if that fails.
func (o *Operator) Open(t *exec.Task) *Reader {
	caller := t.Node()
	row := t.EnterMany(o.Exchange) // the current record is not to blame for the table
	source := t.SwapSource(nil)
	shared := exec.SharedSide(t, o.Exchange, func(take func(int64)) (*table, error) { return o.build(t, take) })
	o.count(t, shared)
	t.SwapSource(source)
	t.Enter(caller)
	t.SetRow(row)

	key, value := o.Pairs.Type.Field(0), o.Pairs.Type.Field(1)
	r := &Reader{
		Key:    layout.Of(key.Type).Make(1).First,
		table:  shared,
		keyer:  o.newKeyer(t),
		values: o.Pairs.Values(shared.records.First).Field(value.Offset),
		clone:  clone.Of(value.Type),
	}
	if r.clone != nil {
		r.valueType = layout.Of(value.Type)
		r.copied = r.valueType.Make(1).First
	}
	return r
}

// count unwinds the run if its tables, including this one, are too large together.
func (o *Operator) count(t *exec.Task, table *table) {
	all := exec.StateOf[opened](t.RunState())
	if all.bytes == nil {
		all.bytes = map[int]int64{}
	}
	all.bytes[o.Exchange] = table.bytes
	total := int64(0)
	for _, bytes := range all.bytes {
		total += bytes
	}
	t.AbortOn(checkSize(t, total))
}

func (o *Operator) newKeyer(t *exec.Task) batch.RowKeyer {
	keyer, err := batch.RowKeyerOf(o.Pairs.Type.Field(0).Type)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	return keyer
}

// Find returns the address of the value of Key, or nil. The caller copies the value before the next call, and then
// owns what it points to.
func (r *Reader) Find() unsafe.Pointer {
	r.encoded = r.keyer.Append(r.encoded[:0], r.Key)
	number, ok := r.table.index[string(r.encoded)]
	if !ok {
		return nil
	}
	value := r.values.At(number)
	if r.clone == nil {
		return value
	}
	r.valueType.Copy(r.copied, value)
	r.clone(r.copied)
	return r.copied
}
