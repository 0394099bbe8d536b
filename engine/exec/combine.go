package exec

import (
	"math"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// Combine returns the stream that folds records by key before the shuffle. It folds them in a table and writes the accumulators,
// partitioned by the key's hash, at the end and whenever the task's share refuses a larger table. If most keys are new, the
// table does not help, and records bypass it.
func Combine[K, V, A any](t *Task, port Port, partitions int, x Keyed[V, A], keyer *batch.Keyer[K]) Stream {
	c := newCombiner(t, port, partitions, x, keyer.Rows())
	return collect(t, t.blamedRows(), func(recs []batch.KV[K, V]) bool {
		size := unsafe.Sizeof(recs[0])
		c.take(strided{unsafe.Pointer(&recs[0].Key), size}, strided{unsafe.Pointer(&recs[0].Value), size}, len(recs))
		return true
	}, func() error {
		reportFrequent(t, x.Node, &c.frequent, keyer)
		return c.finish()
	})
}

// CombineKeys is Combine for records that are all key.
func CombineKeys[K, A any](t *Task, port Port, partitions int, x Keyed[None, A], keyer *batch.Keyer[K]) Stream {
	c := newCombiner(t, port, partitions, x, keyer.Rows())
	return collect(t, t.blamedRows(), func(keys []K) bool {
		c.take(strided{unsafe.Pointer(&keys[0]), unsafe.Sizeof(keys[0])}, strided{first: unsafe.Pointer(&None{})}, len(keys))
		return true
	}, func() error {
		reportFrequent(t, x.Node, &c.frequent, keyer)
		return c.finish()
	})
}

// combiner takes a vector of records at a time, so that their cache misses in the table overlap.
type combiner[V, A any] struct {
	task       *Task
	keyed      Keyed[V, A]
	keyer      *batch.RowKeyer
	table      *hashtable.Table[A]
	out        *encoder
	partitions int
	benefit    benefit
	pointed    pointedBytes[V, A]
	frequent   frequent

	// Of the current vector:
	keys  batch.Vector
	at    [vectorRows]uint32
	fresh [vectorRows]bool
}

func newCombiner[V, A any](t *Task, port Port, partitions int, x Keyed[V, A], keyer *batch.RowKeyer) *combiner[V, A] {
	c := &combiner[V, A]{
		task: t, keyed: x, keyer: keyer, out: newEncoder(t, x.Node, port, typeOf(x.Codec)), partitions: partitions,
		benefit: benefit{judgeAt: trialKeys}, pointed: newPointedBytes[V, A](t),
		table: hashtable.Reuse[A](&x.Spares.combining, t.Share, hashtable.Combining),
	}
	if t.Search != nil && t.MaxFailed > 0 {
		c.benefit.bypassing = math.MaxInt64 // a record must fail by itself, not because of the accumulator that others have left
	}
	t.combiners = append(t.combiners, c)
	t.atEnd = append(t.atEnd, c.table.Release)
	return c
}

// take folds n records into the table, or lets them bypass it.
func (c *combiner[V, A]) take(keys, values strided, n int) {
	c.keyer.Normalise(&c.keys, keys.first, keys.stride, n)
	c.frequent.add(&c.keys)
	for !c.benefit.bypass(n) {
		if c.table.Slots() == 0 { // it was released while records bypassed it
			c.table.Clear()
			c.pointed.reset()
		}
		if c.table.Reserve(&c.keys) {
			c.add(values, n)
			return
		}
		if !c.task.emptyLargest(c) {
			row := c.task.enterMany(c.keyed.Node)
			c.task.check(awaitReserve(c.task, c.table, &c.keys))
			c.task.row = row
		}
	}
	c.bypass(values, n)
}

// add folds n records into the table.
func (c *combiner[V, A]) add(values strided, n int) {
	if fold := &c.keyed.Fold; fold.Count != nil {
		fold.Count(c.table, &c.keys)
	} else {
		c.table.Locate(&c.keys, c.at[:], c.fresh[:])
		f := Folding{Fresh: c.fresh[:n], at: c.at[:n], accs: accsOf(c.table), values: values}
		row := c.task.enterMany(c.keyed.Node)
		fold.Add(f)
		c.task.row = row
		c.pointed.count(c.table, &f)
	}
	if c.benefit.tooSmall(n, c.table.Len()) {
		c.task.check(c.empty(false))
	}
}

// bypass writes n records without the table, each as an accumulator of one value.
func (c *combiner[V, A]) bypass(values strided, n int) {
	row := c.task.enterMany(c.keyed.Node)
	if c.pointed.acc == nil {
		c.bypassAll(values, n)
	} else {
		c.bypassEach(values, n)
	}
	c.task.check(c.out.flush()) // the next vector overwrites the keys
	c.task.row = row
}

// bypassAll makes the accumulators in the encoder. That has no records, as each use of it ends with flush.
func (c *combiner[V, A]) bypassAll(values strided, n int) {
	recs := unsafe.Slice((*batch.KV[string, A])(c.out.recs.first), n)
	clear(recs)
	c.keyed.Fold.Add(Folding{Fresh: allFresh[:n], at: inOrder[:n], accs: strided{unsafe.Pointer(&recs[0].Value), unsafe.Sizeof(recs[0])}, values: values})
	for i := range recs {
		recs[i].Key = c.keys.Key(i)
	}
	c.out.n = n
	c.out.partition(&c.keys, c.partitions)
}

// bypassEach is for accumulators that point to memory. They may be much larger than their values, so the encoder has to see their sizes.
func (c *combiner[V, A]) bypassEach(values strided, n int) {
	for i := range n {
		rec := (*batch.KV[string, A])(c.out.recs.at(c.out.n))
		*rec = batch.KV[string, A]{Key: c.keys.Key(i)}
		c.keyed.Fold.Add.one(unsafe.Pointer(&rec.Value), values.at(i), true)
		c.out.parts = append(c.out.parts, batch.Partition(c.keys.Words[i].Hash, c.partitions))
		c.out.added()
	}
}

// held implements anyCombiner.
func (c *combiner[V, A]) held() int64 {
	if c.table.Len() == 0 && c.table.Slots() <= hashtable.MinSlots {
		return 0
	}
	return c.table.Bytes()
}

// empty implements anyCombiner. The table keeps its size if it was worth its cost and no other operator needs the
// memory.
func (c *combiner[V, A]) empty(others bool) error {
	keys := c.table.Len()
	if err := c.write(); err != nil {
		return err
	}
	if c.benefit.emptied(keys) && !others && keys > 0 {
		c.table.Clear()
	} else {
		c.table.Release()
	}
	return nil
}

// write sends the table's accumulators to their partitions.
func (c *combiner[V, A]) write() error {
	for place := range uint32(c.table.Slots()) {
		if !c.table.Has(place) {
			continue
		}
		c.out.parts = append(c.out.parts, batch.Partition(c.table.Hash(place), c.partitions))
		put(c.out, batch.KV[string, A]{Key: c.table.Key(place), Value: *c.table.Acc(place)})
	}
	return c.out.finish()
}

func (c *combiner[V, A]) finish() error {
	if err := c.write(); err != nil {
		return err
	}
	c.table.Recycle(&c.keyed.Spares.combining)
	return nil
}
