package exec

import (
	"reflect"
	"unsafe"

	"fletch/engine/batch"
)

// collect returns the stream of an operator that works on vectors only. It calls take with each vector of up to most records, until
// take returns false. The vector is valid during the call. Finish is called after the last one.
//
// Vector boundaries depend only on the records, not on how they arrive. Otherwise they would depend on the memory of earlier tasks, and
// show in the batches of an output.
func collect[T any](t *Task, most int, take func(recs []T) bool, finish func() error) Stream {
	c := &collector[T]{task: t, take: take, size: batch.NewSizer(reflect.TypeFor[T]()), most: most, more: true}
	t.onLoaded(c.flush)
	one := func(rec T) bool {
		n := c.n
		c.recs[n] = rec
		c.n = n + 1
		if bytes := c.size.Of(unsafe.Pointer(&c.recs[n])); c.n == c.most || bytes > largeBytes && c.large(bytes) {
			c.flush()
		}
		return c.more
	}
	return Stream{Consume: one, Vector: func(recs []T, _ []int) bool {
		t.advance()
		if c.size.Bound(unsafe.Pointer(&recs[0]), unsafe.Sizeof(recs[0]), uintptr(len(recs))) <= largeBytes {
			c.small(recs)
			return c.more
		}
		for i := range recs {
			one(recs[i])
		}
		return c.more
	}, Finish: func() error {
		c.flush()
		return finish()
	}}
}

// blamedRows is the size of vectors for an operator that calls functions of the job. In a search or a checked run, a failure has to
// belong to the current record.
func (t *Task) blamedRows() int {
	if t.Search != nil || t.Check {
		return 1
	}
	return vectorRows
}

// collector has the records of the next vector.
type collector[T any] struct {
	task *Task
	take func(recs []T) bool
	size batch.Sizer
	most int
	more bool // take wants more

	n     int   // records in recs
	bytes int64 // of the large ones among them
	recs  [vectorRows]T
}

// large counts a large record. It reports whether the vector should end with it.
func (c *collector[T]) large(bytes int64) bool {
	c.bytes += bytes
	return c.bytes >= vectorBytes
}

// small adds records of which none is large.
func (c *collector[T]) small(recs []T) {
	if c.n == 0 && len(recs) == c.most {
		c.track(recs)
		return
	}
	for len(recs) > 0 {
		n := copy(c.recs[c.n:c.most], recs)
		if c.n, recs = c.n+n, recs[n:]; c.n == c.most {
			c.flush()
		}
	}
}

// flush hands over the collected records.
func (c *collector[T]) flush() {
	recs := c.recs[:c.n]
	c.n, c.bytes = 0, 0
	if len(recs) > 0 {
		c.track(recs)
		dropLarge(recs)
	}
}

func (c *collector[T]) track(recs []T) {
	c.task.maybeYield() // a function may emit records endlessly
	c.more = c.more && c.take(recs)
}
