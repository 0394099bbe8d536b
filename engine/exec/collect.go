package exec

import (
	"unsafe"

	"fletch/engine/internal/layout"
)

// boundaries says where the vectors of a collector end.
type boundaries bool

const (
	// exactly makes them depend only on the records, not on how these arrive. Otherwise they would depend on the memory of earlier tasks,
	// and show in the batches of an output.
	exactly boundaries = true
	// loosely passes on long vectors as they come, which saves copying them.
	loosely boundaries = false
)

// longVector is the length from which the fixed costs of a vector are less than those of copying it.
const longVector = 32

// collect returns the stream of an operator that ends a stage. It calls take with vectors that are not too short, and not too large. Each is
// valid during the call. Finish is called after the last one.
func collect(t *Task, typ *Type, ends boundaries, take func(first unsafe.Pointer, n int), finish func() error) Stream {
	c := &collector{task: t, typ: typ, take: take, ends: ends, most: vectorRows}
	if ends == loosely { // a fold is a function of the job
		c.most = t.blamedRows()
	}
	c.recs = typ.Make(c.most)
	t.onLoaded(c.flush)
	return Stream{Consume: c.consume, Finish: func() error {
		c.flush()
		return finish()
	}}
}

// collector has the records of the next vector.
type collector struct {
	task *Task
	typ  *Type
	take func(first unsafe.Pointer, n int)
	ends boundaries
	most int

	n     int   // records in recs
	bytes int64 // of the large ones among them
	recs  layout.Values
}

func (c *collector) consume(v Vector) bool {
	recs, n := c.typ.values(v.First), len(v.Rows)
	if n > 1 && c.typ.size.Bound(recs.First, recs.Stride, uintptr(n)) <= largeBytes {
		c.addSmall(recs, n)
		return true
	}
	for i := range n {
		c.typ.Copy(c.recs.At(c.n), recs.At(i))
		if bytes := c.typ.size.Of(recs.At(i)); bytes > largeBytes {
			c.bytes += bytes
		}
		if c.n++; c.n >= c.most || c.bytes >= vectorBytes {
			c.flush()
		}
	}
	return true
}

// addSmall adds records of which none is large.
func (c *collector) addSmall(recs layout.Values, n int) {
	if c.n == 0 && n == c.most || c.ends == loosely && n >= longVector && n <= c.most {
		c.flush()
		c.take(recs.First, n)
		return
	}
	for done := 0; done < n; {
		some := min(n-done, c.most-c.n)
		c.typ.CopyAll(c.recs.At(c.n), recs.At(done), some)
		if c.n, done = c.n+some, done+some; c.n == c.most {
			c.flush()
		}
	}
}

// flush hands over the collected records.
func (c *collector) flush() {
	n := c.n
	if c.n, c.bytes = 0, 0; n == 0 {
		return
	}
	c.task.maybeYield() // a function may emit records endlessly
	c.take(c.recs.First, n)
	if n < vectorRows { // large records may have ended the vector early, and their memory has to be freed
		c.typ.Clear(c.recs.First, n)
	}
}
