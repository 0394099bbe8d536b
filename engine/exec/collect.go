package exec

import (
	"unsafe"

	"fletch/engine/internal/layout"
)

// longVector is the length from which the fixed costs of a vector are less than those of copying it.
const longVector = 32

// Collect returns the stream of an operator that ends a stage. It calls take with vectors that are rarely short, and not too large. Each is
// valid during the call. Long vectors are passed on as they come, which saves copying them. Finish is called after the last one.
func Collect(t *Task, node int, typ *Type, take func(first unsafe.Pointer, n int), finish func() error) Stream {
	c := &collector{task: t, typ: typ, take: take, most: t.blamedRows()} // a fold is a function of the job
	return c.stream(node, finish)
}

// collectExactly returns the stream that adds records to a batcher, after it has called adding with their number. Where batches end depends
// only on the records, not on how these arrive. Otherwise it would depend on the memory of earlier tasks, and show in an output.
func collectExactly(t *Task, typ *Type, out *Batcher, adding func(n int)) Stream {
	c := &collector{task: t, typ: typ, most: VectorRows, exact: out, take: func(first unsafe.Pointer, n int) {
		adding(n)
		t.AbortOn(out.appendRows(first, n))
	}}
	return c.stream(out.node, out.Write)
}

// collector has the records of the next vector.
type collector struct {
	task  *Task
	typ   *Type
	take  func(first unsafe.Pointer, n int)
	exact *Batcher // whose batches may end after a vector; nil if it does not matter where vectors end
	most  int

	recs  vectorBuffer
	n     int   // records in recs
	taken int   // earlier records of the vector, which take has had
	bytes int64 // of the large records of the vector
}

func (c *collector) stream(node int, finish func() error) Stream {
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
	small := n > 1 && c.typ.Sizer.Bound(recs.First, recs.Stride, uintptr(n)) <= LargeBytes
	if c.exact == nil && n >= longVector && c.taken+c.n > 0 {
		c.flush() // so that it is not cut in two
	}
	for done := 0; done < n; {
		first, some := recs.At(done), min(n-done, c.most-c.taken-c.n)
		if !small {
			some = c.countLarge(c.typ.Values(first), some)
		}
		c.add(first, some)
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

// add adds records that belong to the vector.
func (c *collector) add(first unsafe.Pointer, n int) {
	switch {
	case n == 1:
		c.typ.Copy(c.recs.At(c.n), first)
		c.n++
	case n < longVector:
		c.typ.CopyAll(c.recs.At(c.n), first, n)
		c.n += n
	default:
		c.handOver()
		c.taken += n
		c.take(first, n)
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
	c.ended()
}

func (c *collector) pass(n int) {
	if n > 0 {
		c.task.MaybeYield() // a function may emit records endlessly
		c.take(c.recs.First, n)
	}
	c.recs.used(n)
}

func (c *collector) ended() {
	if c.exact != nil {
		c.task.AbortOn(c.exact.writeIfFull())
	}
}
