package exec

import "unsafe"

// output collects the records that an operator makes, and passes them on as vectors. Its owner calls flush before it returns to the operator
// upstream, because the rows refer to the current batch.
type output struct {
	task *Task
	node int
	typ  *Type
	to   func(Vector) bool
	most int  // records in a vector
	more bool // to wants more

	recs  vectorBuffer
	rows  [vectorRows]int32
	n     int
	bytes int // of the strings in recs

	// extents are those of the type, whose vectors have one record if there are any. A filter has none, as its records have been counted.
	extents []extent
	level   int64 // see Task.countMade
}

func newOutput(t *Task, node int, typ *Type, to Stream) *output {
	most := t.vectorLimit(typ)
	return &output{task: t, node: node, typ: typ, to: to.Consume, most: most, more: true, recs: typ.newBuffer(most), rows: noRows, extents: typ.extents}
}

// next returns the place of the next record, which has an earlier record or is zero.
func (o *output) next() unsafe.Pointer { return o.recs.At(o.n) }

// added counts the record at next, which came from a row. It returns false if no more are wanted.
func (o *output) added(row int32) bool {
	o.rows[o.n] = row
	o.bytes += textBytes(o.next(), o.typ.texts)
	o.n++
	return o.n < o.most && o.bytes < vectorBytes || o.flush()
}

// add adds a copy of a record.
func (o *output) add(rec unsafe.Pointer, row int32) bool {
	o.typ.Copy(o.next(), rec)
	return o.added(row)
}

// flush passes on the records. It returns false if no more are wanted.
func (o *output) flush() bool {
	t, n, bytes := o.task, o.n, o.bytes
	o.n, o.bytes = 0, 0
	if n == 0 || !o.more {
		o.recs.used(n)
		return o.more
	}
	t.maybeYield() // a function may emit records endlessly
	row, due := t.row, t.countMade(&o.level, bytes+extentBytes(o.recs.First, o.extents))
	if o.more = o.to(Vector{o.recs.First, o.rows[:n]}); due {
		t.dropViews()
	}
	if t.op, t.row = o.node, row; o.typ.plain {
		o.recs.used(n)
	} else { // the same without a call for each record
		o.typ.Clear(o.recs.First, n)
	}
	return o.more
}
