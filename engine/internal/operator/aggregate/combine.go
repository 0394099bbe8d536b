package aggregate

import (
	"math"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/plan"
)

// Combine returns the stream that folds records by key before the shuffle. It folds them in a table and writes the accumulators,
// partitioned by the key's hash, at the end and whenever the task's share refuses a larger table. If most keys are new, the
// table does not help, and records bypass it.
func Combine(t *exec.Task, port exec.Port, partitions int, x *Keyed) exec.Stream {
	return newCombiner(t, port, partitions, x).stream()
}

// combiner takes a vector of records at a time, so that their cache misses in the table overlap.
type combiner struct {
	task       *exec.Task
	keyed      *Keyed
	acc        *layout.Layout
	keyer      *batch.RowKeyer
	zones      *batch.KeyZones // nil if keys have no times
	zoned      bool            // see keepZones
	table      *hashtable.Table
	spare      *hashtable.Spare // for the table
	out        *exec.Encoder
	partitions int
	rowBytes   int // about the size of a written row without its key
	dense      denseAccs
	benefit    benefit
	growth     *growth // nil if no record may be deferred
	pointed    pointedBytes
	frequent   keyed.Frequent
	folded     *plan.Folded
	codes      *keyCodes               // nil if they are of no use, or not yet
	entries    *keyed.EntryCache       // of places; likewise
	moves      int                     // of the table, when these were found
	places     [exec.VectorRows]uint32 // that are being written or located

	// Of the current vector:
	keys    batch.Vector
	at      [exec.VectorRows]uint32
	numbers [exec.VectorRows]uint32 // for Table.AccsAt
	fresh   [exec.VectorRows]bool
}

func newCombiner(t *exec.Task, port exec.Port, partitions int, x *Keyed) *combiner {
	c := &combiner{
		task: t, keyed: x, keyer: Form(t, &x.Keyer), out: exec.NewEncoder(t, x.Node, port, x.Moved), partitions: partitions, rowBytes: 5 + int(x.Acc.Size()),
		benefit: newBenefit(int(x.Acc.Size())), pointed: newPointedBytes(t, x, x.Acc), acc: layout.Of(x.Acc),
		table: hashtable.Reuse(x.Acc, &x.combining, t.Share, hashtable.Combining), spare: &x.combining,
	}
	c.growth = newGrowth(t, x)
	c.folded = t.Folded(x.Node)
	c.folded.Grows = c.pointed.acc != nil
	c.zones = c.keyer.Zones()
	if t.Search != nil && t.MaxFailed > 0 {
		c.benefit.bypassing = math.MaxInt64 // a record must fail by itself, not because of the accumulator that others have left
	}
	t.AddCombiner(c)
	t.AtEnd(c.table.Release)
	t.AtEnd(c.releaseDense)
	return c
}

func (c *combiner) form(k *batch.RowKeyer) *batch.RowKeyer { return Form(c.task, k) }

func (c *combiner) stream() exec.Stream {
	x := c.keyed
	s := exec.CollectOwned(c.task, x.Node, x.In, x.fields(), c.consume, func() error {
		keyed.ReportFrequent(c.task, x.Node, &c.frequent, x.Key, c.form)
		return c.finish()
	})
	if c.growth != nil && c.task.Borrows(x.Node, x.In) && x.Fold.Reduces {
		s.Consume = c.deferringAtOnce(s.Consume)
	}
	if x.Fold.AddCount != nil && len(x.Key) == 0 {
		s.Summarized = c.addCount
	}
	return s
}

// addCount writes an accumulator for records that the source has only counted.
func (c *combiner) addCount(records int64) {
	rec := c.out.Next()
	c.keyed.Moved.Clear(rec, 1)
	c.keyed.Fold.AddCount(unsafe.Add(rec, accOffset), records)
	c.assign(batch.HashBytes(nil), "")
	c.out.Added()
	c.task.AbortOn(c.out.Flush())
	c.task.CountRows(int(records))
	c.folded.Records += records
}

// consume takes n records. It judges the table's benefit after the same records however they arrive, because that
// affects the last digits of sums of floats.
func (c *combiner) consume(first unsafe.Pointer, n int) {
	row := c.task.EnterMany(c.keyed.Node)
	recs := c.keyed.In.Values(first)
	if before := c.benefit.all; before < codedAfter && before+int64(n) >= codedAfter {
		c.codes, c.entries = newKeyCodes(c.task, c.keyed.Key), keyed.NewEntryCache(c.task, c.keyed.Key, c.form)
	}
	head := c.benefit.before(n, c.table.Len())
	c.take(recs, head)
	if head < n {
		c.take(c.keyed.In.Values(recs.At(head)), n-head)
	}
	c.task.SetRow(row)
}

// take folds n records into the table, or lets them bypass it.
func (c *combiner) take(recs layout.Values, n int) {
	values, fold := recs.Field(c.keyed.Value.Offset), &c.keyed.Fold
	if len(c.keyed.Key) == 0 && c.table.Len() == 1 && c.pointed.acc == nil && !fold.Sends { // c.at has the place of the only key
		fold.Add(Folding{Fresh: noneFresh[:n], at: c.at[:n], accs: layout.Values{First: c.table.Acc(c.at[0])}, values: values})
		return
	}
	c.checkZones(recs, n)
	if c.takeDense(recs, n) {
		return
	}
	coding, done := c.takeCached(recs, n)
	if done {
		return
	}
	c.keyer.Normalise(&c.keys, recs.First, recs.Stride, n)
	c.frequent.Add(&c.keys)
	if c.watchesGrowth() && c.benefit.bypassing <= 0 {
		c.deferSome(recs, n)
	} else {
		c.addOrBypass(recs, n, coding == coded)
	}
}

// addOrBypass takes n records whose keys are in c.keys. For hasCodes, see add.
func (c *combiner) addOrBypass(recs layout.Values, n int, hasCodes bool) {
	for !c.benefit.bypass(n) {
		if c.table.Slots() == 0 { // it was released while records bypassed it
			c.table.Clear()
			c.pointed.reset()
		}
		if c.table.Reserve(&c.keys) {
			c.add(recs.Field(c.keyed.Value.Offset), n, hasCodes)
			return
		}
		if !c.task.EmptyLargest(c) {
			c.task.AbortOn(keyed.AwaitReserve(c.task, c.table, &c.keys))
		}
	}
	c.bypass(recs, n)
}

// add folds n records into the table. If they have codes, it remembers their places.
func (c *combiner) add(values layout.Values, n int, hasCodes bool) {
	if c.keyed.Fold.Counts && !hasCodes && len(c.keyed.Key) > 0 && !c.zoned {
		c.table.Count(&c.keys)
	} else {
		c.table.Locate(&c.keys, c.at[:], c.fresh[:])
		if hasCodes {
			c.codes.remember(c.table, c.at[:n])
		}
		c.fold(values, c.fresh[:n])
	}
	c.added(n)
}

// fold adds values to the accumulators at c.at.
func (c *combiner) fold(values layout.Values, fresh []bool) {
	f := Folding{Fresh: fresh, values: values}
	f.accs, f.at = c.table.AccsAt(c.at[:len(fresh)], c.numbers[:])
	if c.keyed.Fold.Sends {
		f.send = c.send
	}
	c.addZones(&f)
	c.keyed.Fold.Add(f)
	c.pointed.count(c.table, &f)
}

// added follows the folding of n records.
func (c *combiner) added(n int) {
	if c.out.Len() > 0 {
		c.task.AbortOn(c.out.Flush())
	}
	if len(c.keyed.Key) == 0 {
		for i := range c.at {
			c.at[i] = c.at[0]
		}
	}
	if c.benefit.tooSmall(n, c.table.Len()) || c.pointed.wasteful {
		c.task.AbortOn(c.Empty(false))
	}
}

// send implements Folding.Send. The encoder has room for a vector.
func (c *combiner) send(value int) {
	place := c.at[value]
	c.stage(place, c.table.Key(place), c.table.Hash(place))
	c.out.Filled(1)
	c.acc.Clear(c.table.Acc(place), 1)
}

// stage makes the key and the accumulator at a place the encoder's next record.
func (c *combiner) stage(place uint32, key string, hash uint64) {
	rec := c.out.Next()
	if c.growth != nil { // it may have had deferred values
		c.keyed.Moved.Clear(rec, 1)
	}
	*(*string)(rec) = key
	if c.acc.Size > 0 {
		c.acc.Copy(unsafe.Add(rec, accOffset), c.table.Acc(place))
	}
	c.keyed.dropKeyCopies(rec, 1)
	c.assign(hash, key)
}

// assign notes the key of the encoder's next record.
func (c *combiner) assign(hash uint64, key string) {
	c.out.Assign(batch.Partition(hash, c.partitions))
	c.folded.AddKey(hash, len(key)+c.rowBytes)
}

// bypass writes n records without the table: deferred, or else each as an accumulator of one value.
func (c *combiner) bypass(recs layout.Values, n int) {
	switch values := recs.Field(c.keyed.Value.Offset); {
	case c.growth != nil && c.growth.deferring:
		c.writeDeferred(recs, exec.Numbers(make([]int32, n, exec.VectorRows)))
	case c.pointed.acc == nil || c.keyed.Fold.Borrows:
		c.bypassAll(values, n)
	default:
		c.bypassEach(values, n)
	}
	c.task.AbortOn(c.out.Flush()) // the next vector overwrites the keys
}

// bypassAll makes the accumulators in the encoder. That has no records, as each use of it ends with flush.
func (c *combiner) bypassAll(values layout.Values, n int) {
	recs := c.keyed.Moved.Values(c.out.Next())
	c.keyed.Moved.Clear(recs.First, n)
	f := Folding{Fresh: allFresh[:n], at: inOrder[:n], accs: recs.Field(accOffset), values: values}
	c.addZones(&f)
	c.keyed.Fold.Add(f)
	for i := range n {
		key := c.keys.Key(i)
		*(*string)(recs.At(i)) = key
		c.assign(c.keys.Words[i].Hash, key)
	}
	c.keyed.dropKeyCopies(recs.First, n)
	c.out.Filled(n)
}

// bypassEach is for accumulators that allocate memory. They may be much larger than their values, so the encoder has to see their sizes.
func (c *combiner) bypassEach(values layout.Values, n int) {
	for i := range n {
		rec := c.out.Next()
		c.keyed.Moved.Clear(rec, 1)
		*(*string)(rec) = c.keys.Key(i)
		c.addZonesOf(unsafe.Add(rec, accOffset), values.At(i))
		c.keyed.Fold.Add.One(unsafe.Add(rec, accOffset), values.At(i), true)
		c.keyed.dropKeyCopies(rec, 1)
		c.assign(c.keys.Words[i].Hash, c.keys.Key(i))
		c.out.Added()
	}
}

// Held returns the memory that emptying the table may release.
func (c *combiner) Held() int64 {
	if c.table.Len() == 0 && c.table.Slots() <= hashtable.MinSlots {
		return c.dense.bytes
	}
	return c.table.Bytes()
}

// Empty writes the table's accumulators. The table keeps its size if it was worth its cost, unless others is true: then another operator
// needs the memory.
func (c *combiner) Empty(others bool) error {
	keys := c.table.Len()
	if err := c.write(); err != nil {
		return err
	}
	c.pointed.emptied()
	c.growth.emptied()
	if c.benefit.emptied(keys) && !others && keys > 0 {
		c.table.Clear()
	} else {
		c.table.Release()
	}
	return nil
}

// write sends the table's accumulators to their partitions.
func (c *combiner) write() error {
	if err := c.writeDense(); err != nil {
		return err
	}
	var keys [exec.VectorRows]string
	var hashes [exec.VectorRows]uint64
	for from := 0; from < c.table.Slots(); {
		var places []uint32
		places, from = c.table.Used(c.places[:], from)
		longBytes := 0
		c.table.Describe(places, keys[:], hashes[:])
		for i, place := range places {
			c.stage(place, keys[i], hashes[i])
			if longBytes += len(keys[i]); c.pointed.acc != nil || longBytes >= exec.VectorBytes || c.out.Len() == exec.VectorRows-1 {
				c.out.Added()
			} else {
				c.out.Filled(1)
			}
		}
	}
	return c.out.Finish()
}

func (c *combiner) finish() error {
	if err := c.write(); err != nil {
		return err
	}
	c.folded.Records += c.benefit.all
	c.table.Recycle(c.spare)
	return nil
}
