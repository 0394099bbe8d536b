package exec

import (
	"errors"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/layout"
)

// longVector is the length from which the fixed costs of a vector are less than those of copying it.
const longVector = 32

// Collect returns the stream of an operator that ends a stage, and encodes its records. It calls take with vectors that
// are not too large, and are valid during the call. Short vectors are collected first, unless the records are borrowed.
// Finish is called after the last one.
func Collect(t *Task, node int, typ *Type, take func(first unsafe.Pointer, n int), finish func() error) Stream {
	c := &collector{task: t, typ: typ, take: take, most: t.blamedRows()}
	c.encodeBorrowed(node)
	return c.stream(node, finish)
}

// CollectOwned is Collect for an operator that may keep and change some fields of its records, and reads no others.
// These fields are copied if the records are borrowed.
func CollectOwned(
	t *Task, node int, typ *Type, fields []batch.KeyField, take func(first unsafe.Pointer, n int), finish func() error,
) Stream {
	c := &collector{task: t, typ: typ, take: take, most: t.blamedRows()} // a fold is a function of the job
	if t.Borrows(node, typ) {
		c.clone = clone.OfFields(fields)
	}
	return c.stream(node, finish)
}

// collectExactly returns the stream that adds records to a batcher, after it has called adding with their number. Where batches end depends
// only on the records, not on how these arrive. Otherwise it would depend on the memory of earlier tasks, and show in an output.
func collectExactly(t *Task, typ *Type, out *Batcher, adding func(n int)) Stream {
	out.check = typ.check
	if t.Search != nil && (typ.check != nil || typ.codec.Converts()) {
		out.port = portFunc(func(arrow.Record, []uint32) error { return nil }) // its rows have no partitions
		return encodeSingly(t, typ, out)
	}
	c := &collector{task: t, typ: typ, most: VectorRows, exact: out, take: func(first unsafe.Pointer, n int) {
		adding(n)
		t.AbortOn(blameIfAltered(out.appendRows(first, n)))
	}}
	c.encodeBorrowed(out.node)
	return c.stream(out.node, out.Write)
}

// encodeSingly returns the stream of a search, in which the record is known that can't be encoded or fails the check.
func encodeSingly(t *Task, typ *Type, out *Batcher) Stream {
	return Stream{Finish: func() error { return nil }, Consume: t.Each(typ, func(one Vector) bool {
		if !t.Search.Refusals { // the next run notices if there are any
			return true
		}
		out.builder.Release() // an error leaves a part of a record there
		t.AbortOn(blameIfAltered(out.appendRows(one.First, 1)))
		t.AbortOn(out.Write())
		return true
	})}
}

// blameIfAltered makes an error of appendRows that of a record, if JSON would have altered its text.
func blameIfAltered(err error) error {
	if e, ok := errors.AsType[*OperatorError](err); ok && errors.Is(err, convert.ErrNotUTF8) {
		e.ofRecord, e.Refused = true, true
	}
	return err
}

// collector has the records of the next vector.
type collector struct {
	task  *Task
	node  int
	typ   *Type
	take  func(first unsafe.Pointer, n int)
	exact *Batcher // whose batches may end after a vector; nil if it does not matter where vectors end
	most  int

	// Borrowed records are either taken before Consume returns, or copied. If both fields are set, only small ones are copied.
	atOnce bool
	clone  clone.Func

	recs  vectorBuffer
	n     int   // records in recs
	taken int   // earlier records of the vector, which take has had
	bytes int64 // of the large records of the vector
}

// encodeBorrowed prepares for a take that encodes the records. Encoding a single record takes a call for each column. That
// is faster than copying its maps or messages, but slower than copying short lists.
func (c *collector) encodeBorrowed(node int) {
	c.atOnce = c.task.Borrows(node, c.typ)
	if c.atOnce && c.typ.lists != nil {
		c.clone = c.typ.Clone
	}
}

func (c *collector) stream(node int, finish func() error) Stream {
	c.node = node
	c.recs = c.typ.newBuffer(c.most)
	if c.exact != nil {
		c.task.onDropViews(node, c.handOver)
	} else {
		c.task.onDropViews(node, c.flush)
	}
	return Stream{Consume: c.consume, Finish: func() error {
		c.flush()
		return finish()
	}}
}

func (c *collector) consume(v Vector) bool {
	recs, n := c.typ.Values(v.First), len(v.Rows)
	isTakenNow := c.atOnce && !v.Owned && c.clone == nil
	// A record must not overtake those that wait.
	isAlone := n == 1 && c.n == 0
	if isTakenNow && isAlone && c.exact == nil { // there is nothing to cut, so its size does not matter
		c.task.MaybeYield()
		c.take(v.First, 1)
		return true
	}
	small := n > 1 && c.typ.plain && c.typ.Sizer.Bound(recs.First, recs.Stride, uintptr(n)) <= LargeBytes
	if c.exact == nil && n >= longVector && c.taken+c.n > 0 {
		c.flush() // so that it is not cut in two
	}
	for done := 0; done < n; {
		first, some := recs.At(done), min(n-done, c.most-c.taken-c.n)
		before := c.bytes
		if !small {
			some = c.countLarge(c.typ.Values(first), some)
		}
		c.add(first, some, c.bytes > before, v.Owned)
		if done += some; c.taken+c.n == c.most || c.bytes >= VectorBytes {
			c.flush()
		}
	}
	return true
}

// countLarge counts the large records among n, up to the one that fills the vector. It returns how many it has seen.
func (c *collector) countLarge(recs layout.Values, n int) (seen int) {
	for ; seen < n && c.bytes < VectorBytes; seen++ {
		if bytes := c.typ.Sizer.Of(recs.At(seen)); bytes > LargeBytes {
			c.bytes += bytes
		}
	}
	return seen
}

// add adds records that belong to the vector. Large says that some of them are; for owned, see Vector.Owned.
func (c *collector) add(first unsafe.Pointer, n int, large, owned bool) {
	isCheap := !large && n < longVector
	switch {
	case !owned && c.clone != nil && (isCheap || !c.atOnce):
		c.task.Enter(c.node)
		c.typ.CopyAll(c.recs.At(c.n), first, n)
		c.clone.Each(c.typ.Values(c.recs.At(c.n)), n)
		c.n += n
	case !owned && c.atOnce || n >= longVector:
		c.handOver()
		c.taken += n
		c.take(first, n)
	case n == 1:
		c.typ.Copy(c.recs.At(c.n), first)
		c.n++
	default:
		c.typ.CopyAll(c.recs.At(c.n), first, n)
		c.n += n
	}
}

// handOver calls take with the collected records, but does not end the vector.
func (c *collector) handOver() {
	n := c.n
	c.n, c.taken = 0, c.taken+n
	c.pass(n)
}

// flush ends the vector.
func (c *collector) flush() {
	n := c.n
	c.n, c.taken, c.bytes = 0, 0, 0
	c.pass(n)
	if c.exact != nil {
		c.task.AbortOn(c.exact.writeIfFull())
	}
}

func (c *collector) pass(n int) {
	if n > 0 {
		c.task.MaybeYield() // a function may emit records endlessly
		c.take(c.recs.First, n)
	}
	c.recs.used(n)
}
