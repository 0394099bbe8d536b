package exec

import (
	"unsafe"

	"fletch/engine/internal/layout"
)

// output collects the records that an operator makes, and passes them on as vectors. Its owner calls flush before it returns to the operator
// upstream, because the rows refer to the current batch.
type output struct {
	task *Task
	node int
	typ  *Type
	to   func(Vector) bool
	most int  // records in a vector
	more bool // to wants more

	recs  layout.Values
	rows  [vectorRows]int32
	n     int
	bytes int // of the strings in recs
}

func newOutput(t *Task, node int, typ *Type, to Stream) *output {
	most := t.vectorLimit(typ)
	return &output{task: t, node: node, typ: typ, to: to.Consume, most: most, more: true, recs: typ.Make(most), rows: noRows}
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
	t, n := o.task, o.n
	o.n, o.bytes = 0, 0
	if n == 0 || !o.more {
		return o.more
	}
	t.maybeYield() // a function may emit records endlessly
	row := t.row
	o.more = o.to(Vector{o.recs.First, o.rows[:n]})
	t.op, t.row = o.node, row
	if !o.typ.plain || n < o.most && len(o.typ.texts) > 0 { // later vectors may not overwrite them, and each may keep a batch in memory
		o.typ.Clear(o.recs.First, n)
	}
	return o.more
}
