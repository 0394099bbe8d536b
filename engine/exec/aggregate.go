package exec

import (
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
	"fletch/engine/exec/mergesort"
)

// Aggregate merges the accumulators of one partition and feeds the groups to out, until that returns false.
// If ordered is true, keys come in increasing order. Otherwise they come in the order of their ranks in the table, which is
// cheaper and the same in every run, or in no order if nothing downstream depends on it. What the task's share does not grant is
// spilled.
func Aggregate[V, A any](t *Task, src Source, x Keyed[V, A], ordered bool, out func(Groups) bool) error {
	g := newAggregator(t, x, ordered && !t.anyOrder)
	defer g.table.Release()
	if err := g.collect(src); err != nil {
		return err
	}
	if err := g.feed(out); err != nil {
		return err
	}
	if len(g.runs.all) == 0 { // keys that are merged with runs are views of the table
		g.table.Recycle(&x.Spares.aggregating)
	}
	g.runs.drop()
	return nil
}

// aggregator holds one accumulator per key, in a table and in spilled runs. If a key is in several of them, their accumulators
// are merged in the order of the runs, with the table's last. That is the order in which the values came.
type aggregator[V, A any] struct {
	task    *Task
	keyed   Keyed[V, A]
	keyer   *batch.Keyer[string] // changes nothing, as keys are normalised
	table   *hashtable.Table[A]
	ordered bool
	runs    runs
	// pointed returns the bytes that an accumulator points to. Some of them may be in the batches that were read. It is nil if
	// accumulators point to nothing.
	pointed func(*A) int64
	keys    [vectorRows]string // that are being fed
}

func newAggregator[V, A any](t *Task, x Keyed[V, A], ordered bool) *aggregator[V, A] {
	keyer, err := batch.KeyerOf[string]()
	t.check(err) // cannot fail: strings have an order
	g := &aggregator[V, A]{
		task: t, keyed: x, keyer: keyer, table: hashtable.Reuse[A](&x.Spares.aggregating, t.Share, hashtable.Of(x.Node)),
		ordered: ordered, pointed: batch.Pointed[A](),
	}
	g.runs = newRuns(t, x.Node, typeOf(x.Codec), keyOrder(x.Node, keyer.Rows(), ordered), g.fold)
	return g
}

// fold merges an accumulator into an earlier one of the same key.
func (g *aggregator[V, A]) fold(into, rec unsafe.Pointer) {
	g.task.Enter(g.keyed.Node)
	g.keyed.Fold.Merge.one(unsafe.Pointer(&(*batch.KV[string, A])(into).Value), unsafe.Pointer(&(*batch.KV[string, A])(rec).Value), false)
}

// collect merges all accumulators of src.
func (g *aggregator[V, A]) collect(src Source) error {
	var vector batch.Vector
	at, fresh := make([]uint32, vectorRows), make([]bool, vectorRows)
	decoded := g.task.decoded
	return vectors(g.task, src, g.keyed.Codec, func(rows []batch.KV[string, A], _ int) bool {
		g.task.maybeYield()
		if g.pointed != nil {
			g.table.Hold(g.task.decoded - decoded + g.pointedBy(rows))
			decoded = g.task.decoded
		}
		g.keyer.Normalise(&vector, &rows[0].Key, unsafe.Sizeof(rows[0]), len(rows))
		for !g.table.Reserve(&vector) {
			g.task.check(g.makeRoom(&vector))
		}
		g.table.Locate(&vector, at, fresh)
		values := strided{unsafe.Pointer(&rows[0].Value), unsafe.Sizeof(rows[0])}
		g.keyed.Fold.Merge(Folding{Fresh: fresh[:len(rows)], at: at, accs: accsOf(g.table), values: values})
		return true
	})
}

// pointedBy returns the bytes that the accumulators of rows point to.
func (g *aggregator[V, A]) pointedBy(rows []batch.KV[string, A]) (bytes int64) {
	for i := range rows {
		bytes += g.pointed(&rows[i].Value)
	}
	return bytes
}

// makeRoom spills the table, or waits for memory if the table is too small to spill.
func (g *aggregator[V, A]) makeRoom(keys *batch.Vector) error {
	if g.table.Len() == 0 || g.task.small(g.table.Bytes()+g.table.Missing(keys)) {
		return awaitReserve(g.task, g.table, keys)
	}
	err := g.spill()
	g.table.Clear()
	return err
}

// spill writes the table as a run. The table must then be cleared or released.
func (g *aggregator[V, A]) spill() error {
	if g.table.Len() == 0 {
		return nil
	}
	return g.runs.spill(func(add func(rec unsafe.Pointer)) {
		for c := (&entryCursor[A]{entries: g.sorted()}); c.at < c.entries.Len(); c.at++ {
			add(c.Record())
		}
	})
}

func (g *aggregator[V, A]) sorted() hashtable.Entries[A] {
	return g.table.Sort(!g.ordered, g.task.maybeYield)
}

// feed calls out with each key and its accumulator until out returns false.
func (g *aggregator[V, A]) feed(out func(Groups) bool) error {
	switch {
	case len(g.runs.all) > 0:
		return g.feedMerged(out)
	case g.task.anyOrder:
		g.feedEntries(g.table.Compact(), out)
	default:
		g.feedEntries(g.sorted(), out)
	}
	return nil
}

// feedMerged feeds the keys of the runs and of the table.
func (g *aggregator[V, A]) feedMerged(out func(Groups) bool) error {
	open, err := g.runs.openWith(
		func() mergesort.Cursor { return &entryCursor[A]{entries: g.sorted(), at: -1} },
		func() error { defer g.table.Release(); return g.spill() })
	if err != nil {
		return err
	}
	return g.runs.mergeFolded(open, func(p unsafe.Pointer, _ []byte) bool {
		rec := (*batch.KV[string, A])(p)
		return out(Groups{keys: unsafe.Slice(&rec.Key, 1), accs: strided{first: unsafe.Pointer(&rec.Value)}})
	})
}

// feedEntries feeds keys that are in memory only.
func (g *aggregator[V, A]) feedEntries(entries hashtable.Entries[A], out func(Groups) bool) {
	for entries.Len() > 0 {
		accs := strided{unsafe.Pointer(entries.Acc(0)), g.table.SlotBytes()}
		if !out(Groups{keys: entries.Take(g.keys[:]), accs: accs}) {
			return
		}
	}
}

// entryCursor is the cursor over sorted entries of the table.
type entryCursor[A any] struct {
	entries hashtable.Entries[A]
	at      int
	buf     []byte // a hash and a key
	rec     batch.KV[string, A]
}

func (c *entryCursor[A]) Next() (bool, error) {
	c.at++
	return c.at < c.entries.Len(), nil
}

func (c *entryCursor[A]) Key() []byte { return c.entries.SortKey(c.at, &c.buf) }

func (c *entryCursor[A]) Record() unsafe.Pointer {
	c.rec = batch.KV[string, A]{Key: c.entries.Key(c.at), Value: *c.entries.Acc(c.at)}
	return unsafe.Pointer(&c.rec)
}

// Close does nothing: the table owns the entries.
func (c *entryCursor[A]) Close() {}
