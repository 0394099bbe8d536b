package exec

import (
	"slices"
	"unsafe"

	"fletch/internal/base/data/layout"
)

// Output collects the records that an operator makes, and passes them on as vectors. Its owner calls Flush before it returns to the operator
// upstream, because the rows refer to the current batch.
type Output struct {
	task *Task
	node int
	typ  *Type
	to   func(Vector) bool
	most int  // records that may be made before the next call of waits or Flush
	more bool // to wants more

	recs  vectorBuffer
	rows  [VectorRows]int32
	n     int
	bytes int // of the strings in recs

	lists *listCopier // nil unless records may wait as copies
	owned int         // how many of recs are known to be Owned

	// extents are those of the type, and count for the last record. A filter has none, as its records have been counted.
	extents []extent
	level   int64 // see Task.countMade
}

// NewOutput returns the output of a node, which feeds a stream.
func NewOutput(t *Task, node int, typ *Type, to Stream) *Output {
	o := &Output{task: t, node: node, typ: typ, to: to.Consume, most: t.vectorLimit(typ), more: true, rows: noRows, extents: typ.extents}
	rows := t.vectorRows(typ)
	if o.recs = typ.newBuffer(rows); typ.lists != nil && rows > 1 {
		o.lists = newListCopier(typ.lists)
	}
	return o
}

// waits reports whether the last record can wait for the next one, although it is not flat. A function may use the
// memory of its slices again, so these have to be copied then. The caller calls Flush otherwise.
func (o *Output) waits() bool {
	if o.lists == nil {
		return false
	}
	last := o.recs.At(o.n - 1)
	if !o.lists.copy(last) {
		return false
	}
	o.owned++
	o.bytes += o.lists.textBytes(last)
	bytes := o.bytes + extentBytes(last, o.extents)
	if o.n == o.recs.rows || bytes >= VectorBytes {
		return false
	}
	o.bytes = bytes
	return true
}

// More reports whether the consumer wants more records.
func (o *Output) More() bool { return o.more }

// Len returns how many records have not been passed on yet.
func (o *Output) Len() int { return o.n }

// Room returns how many records may be stored from Next on, before the first of them is counted.
func (o *Output) Room() int { return max(o.most-o.n, 1) }

// Next returns the place of the next record, which has an earlier record or is zero.
func (o *Output) Next() unsafe.Pointer { return o.recs.At(o.n) }

// Added counts the record at Next, which came from a row. It returns false if no more are wanted.
func (o *Output) Added(row int32) bool {
	o.rows[o.n] = row
	o.bytes += textBytes(o.Next(), o.typ.texts)
	o.n++
	return o.n < o.most && o.bytes < VectorBytes || o.waits() || o.Flush()
}

// Add adds a copy of a record.
func (o *Output) Add(rec unsafe.Pointer, row int32) bool {
	o.typ.Copy(o.Next(), rec)
	return o.Added(row)
}

// Fill adds a record for each of some rows. It calls store, which must not run the job's code, to store those from one index up to another
// at dst. It returns false if no more are wanted.
func (o *Output) Fill(rows []int32, store func(dst layout.Values, from, to int)) bool {
	for at := 0; at < len(rows); {
		dst, n := o.typ.Values(o.Next()), min(o.Room(), len(rows)-at)
		o.task.Advance()
		store(dst, at, at+n)
		kept := o.countTexts(dst, n)
		if kept < n { // they are stored again, for the next vector
			o.typ.Clear(dst.At(kept), n-kept)
		}
		copy(o.rows[o.n:], rows[at:at+kept])
		o.n, at = o.n+kept, at+kept
		if (o.n >= o.most || o.bytes >= VectorBytes) && !o.waits() && !o.Flush() {
			return false
		}
	}
	return true
}

// countTexts counts the strings of n records, or of as many as end the vector, and returns their number.
func (o *Output) countTexts(recs layout.Values, n int) (counted int) {
	bytes := o.bytes
	for _, offset := range o.typ.texts {
		for i, texts := 0, recs.Field(offset); i < n; i++ {
			bytes += len(*(*string)(texts.At(i)))
		}
	}
	if bytes < VectorBytes {
		o.bytes = bytes
		return n
	}
	for ; counted < n && o.bytes < VectorBytes; counted++ {
		o.bytes += textBytes(recs.At(counted), o.typ.texts)
	}
	return counted
}

// Select passes on the records of a vector that have the given numbers, which increase. They were counted by the operator that made them.
// There must be no other records in the output. They are valid as long as their vector, whatever their type.
func (o *Output) Select(v Vector, numbers []int32) bool {
	t := o.task
	if t.Advance(); len(numbers) == len(v.Rows) && len(numbers) <= o.recs.rows && o.more {
		row := t.row
		o.more = o.to(v)
		t.op, t.row = o.node, row
		return o.more
	}
	for some := range slices.Chunk(numbers, o.recs.rows) {
		o.typ.Gather(o.recs.First, o.typ.Values(v.First), some)
		for i, number := range some {
			o.rows[i] = v.Rows[number]
		}
		if o.n = len(some); !o.Flush() {
			return false
		}
	}
	return o.more
}

// Flush passes on the records. It returns false if no more are wanted.
func (o *Output) Flush() bool {
	t, n, bytes, owned := o.task, o.n, o.bytes, o.owned == o.n
	o.n, o.bytes, o.owned = 0, 0, 0
	if n == 0 || !o.more {
		o.recs.used(n)
		return o.more
	}
	t.MaybeYield() // a function may emit records endlessly
	row, due := t.row, t.countMade(&o.level, bytes+extentBytes(o.recs.At(n-1), o.extents))
	if o.more = o.to(Vector{o.recs.First, o.rows[:n], owned}); due {
		t.dropViews()
	}
	if o.lists != nil {
		o.lists.separate()
	}
	if t.op, t.row = o.node, row; o.typ.plain {
		o.recs.used(n)
	} else { // the same without a call for each record
		o.typ.Clear(o.recs.First, n)
	}
	return o.more
}
