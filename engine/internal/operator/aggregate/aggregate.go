package aggregate

import (
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/mergesort"
)

// Pull merges the accumulators of one partition and feeds their results to a stream, until that wants no more.
// If ordered is true, keys come in increasing order. Otherwise they come in the order of their ranks in the table, which is
// cheaper and the same in every run, or in no order if nothing downstream depends on it. What the task's share does not grant is
// spilled.
func Pull(t *exec.Task, src exec.Source, x *Keyed, ordered bool, to exec.Stream) error {
	g := newAggregator(t, x, ordered && keyOrderMatters(t, x))
	defer func() { g.table.Release() }() // collect may replace it
	if err := g.collect(src); err != nil {
		return err
	}
	out := newResults(t, x, g.zoned, to)
	if x.Total && g.table.Len() == 0 && len(g.runs.All) == 0 {
		out.add([]string{""}, []unsafe.Pointer{g.acc.Make(1).First})
	}
	if err := g.feed(out, to); err != nil {
		return err
	}
	out.Flush()
	if len(g.runs.All) == 0 { // keys that are merged with runs are views of the table
		g.table.Recycle(g.spare)
	}
	g.runs.Drop()
	return nil
}

// keyOrderMatters reports whether an operator downstream needs sorted keys, or gains from them. Joins gain if keys
// begin with a number: they index these by value, and save more cache misses than the sort costs.
func keyOrderMatters(t *exec.Task, x *Keyed) bool {
	var kinds []reflect.Kind
	for _, f := range x.Key {
		f.Leaves(func(leaf batch.KeyField, _ []uintptr) { kinds = append(kinds, leaf.Type.Kind()) })
	}
	if len(kinds) > 0 && kinds[0] == reflect.String && t.OnlyJoinsSeeOrder() {
		return false
	}
	return !t.AnyOrder()
}

// aggregator holds one accumulator per key, in a table and in spilled runs. If a key is in several of them, their accumulators
// are merged in the order of the runs, with the table's last. That is the order in which the values came.
type aggregator struct {
	task    *exec.Task
	keyed   *Keyed
	acc     *layout.Layout
	keyer   batch.RowKeyer // changes nothing, as keys are normalised
	table   *hashtable.Table
	spare   *hashtable.Spare // for the table
	zoned   bool             // see keepZones
	ordered bool
	runs    spill.Runs
	views   bool // accumulators may point into the batches that were read
	// allocated returns the bytes that decoding and merging an accumulator may allocate. It is nil if there are none.
	allocated func(acc unsafe.Pointer) int64
	deferred  *deferredValues         // nil if the exchange has none
	keys      [exec.VectorRows]string // that are being fed

	// Of the rows that are being merged:
	vector batch.Vector
	at     [exec.VectorRows]uint32
	fresh  [exec.VectorRows]bool
}

func newAggregator(t *exec.Task, x *Keyed, ordered bool) *aggregator {
	keyer, err := batch.RowKeyerOf(reflect.TypeFor[string]())
	t.AbortOn(err) // cannot fail: strings have an order
	g := &aggregator{task: t, keyed: x, keyer: keyer, ordered: ordered, deferred: newDeferredValues(t, x)}
	g.newTable(x.Acc, &x.aggregating)
	g.runs = spill.NewRuns(t, x.Node, x.Moved, keyed.Order(x.Node, &g.keyer, ordered), g.fold)
	return g
}

// newTable begins a table for a type of accumulators.
func (g *aggregator) newTable(acc reflect.Type, spare *hashtable.Spare) {
	g.table = hashtable.Reuse(acc, spare, g.task.Share, hashtable.Of(g.keyed.Node))
	g.spare = spare
	g.acc = layout.Of(acc)
	g.allocated = batch.RowPointed(acc)
	g.views = g.allocated != nil
	// Strings count as views, and finding those of a map is slow. But the Add of deferred values may make new ones.
	if fold := &g.keyed.Fold; fold.Borrows || fold.Reduces && g.keyed.deferral != nil {
		g.allocated = batch.RowListed(acc)
	}
}

// fold merges an accumulator into an earlier one of the same key.
func (g *aggregator) fold(into, rec unsafe.Pointer) {
	g.task.Enter(g.keyed.Node)
	g.keyed.Fold.Merge.One(unsafe.Add(into, accOffset), unsafe.Add(rec, accOffset), false)
	g.keyed.MergeZones(unsafe.Add(into, accOffset), unsafe.Add(rec, accOffset))
}

// collect merges all rows of src.
func (g *aggregator) collect(src exec.Source) error {
	defer g.deferred.release()
	var keys batch.Vector
	counted, typ := g.task.Views().Read, g.keyed.Moved
	err := exec.Vectors(g.task, src, typ, func(first unsafe.Pointer, _, n int) bool {
		rows, views := typ.Values(first), g.task.Views().Read-counted
		counted += views
		if !g.deferred.wants(rows, n) {
			g.merge(rows, n, views)
			return true
		}
		g.keyer.Normalise(&keys, first, typ.Size, n)
		for !g.deferred.hasRoom(&keys) {
			g.mergeDeferred()
		}
		g.deferred.add(rows, &keys, views)
		return true
	})
	if err == nil {
		g.mergeDeferred()
	}
	return err
}

// mergeDeferred merges the rows that g.deferred has.
func (g *aggregator) mergeDeferred() {
	views := g.deferred.flush(func(rows layout.Values, n int) { g.merge(rows, n, 0) })
	g.table.Hold(views)
}

// merge merges the accumulators of n rows. Views is the size of the batches that were read for them.
func (g *aggregator) merge(rows layout.Values, n int, views int64) {
	values := rows.Field(accOffset)
	g.keyed.restoreKeyCopies(rows.First, n)
	if !g.zoned && g.keyed.zones.any(values, n) {
		g.keepZones()
	}
	if g.views {
		bytes := views
		for i := 0; g.allocated != nil && i < n; i++ {
			bytes += g.allocated(values.At(i))
		}
		g.table.Hold(bytes)
	}
	g.keyer.Normalise(&g.vector, rows.First, rows.Stride, n)
	for !g.table.Reserve(&g.vector) {
		g.task.AbortOn(g.makeRoom(&g.vector))
	}
	g.table.Locate(&g.vector, g.at[:], g.fresh[:])
	f := Folding{Fresh: g.fresh[:n], values: values}
	f.accs, f.at = g.table.AccsAt(g.at[:n], g.at[:])
	g.keyed.Fold.Merge(f)
	g.mergeZones(&f)
}

// makeRoom spills the table, or waits for memory if the table is too small to spill.
func (g *aggregator) makeRoom(keys *batch.Vector) error {
	if g.task.EmptyLargest(nil) { // a combiner downstream had the results of earlier runs
		return nil
	}
	if g.table.Len() == 0 || g.task.SmallRun(g.table.Bytes()+g.table.Missing(keys)) {
		return keyed.AwaitReserve(g.task, g.table, keys)
	}
	err := g.spill()
	g.table.Clear()
	return err
}

// spill writes the table as a run. The table must then be cleared or released.
func (g *aggregator) spill() error {
	if g.table.Len() == 0 {
		return nil
	}
	return g.runs.Spill(func(add func(rec unsafe.Pointer)) {
		for c := g.cursor(); c.advance(); {
			add(c.Record())
		}
	})
}

func (g *aggregator) sorted() hashtable.Entries {
	return g.table.Sort(!g.ordered, g.task.MaybeYield)
}

// feed passes each key and its accumulator to out, until that wants no more. To is the stream that out feeds.
func (g *aggregator) feed(out *results, to exec.Stream) error {
	switch {
	case len(g.runs.All) > 0:
		return g.feedMerged(out)
	case g.selects(to.Top) && g.feedTop(to.Top, out):
	case g.task.AnyOrder():
		g.feedEntries(g.table.Compact(), out)
	case g.feedFiltered(to):
	default:
		g.feedEntries(g.sorted(), out)
	}
	return nil
}

// feedMerged feeds the keys of the runs and of the table.
func (g *aggregator) feedMerged(out *results) error {
	open, err := g.runs.OpenWith(
		func() mergesort.Cursor { return g.cursor() },
		func() error { defer g.table.Release(); return g.spill() })
	if err != nil {
		return err
	}
	return g.runs.MergeFolded(open, func(p unsafe.Pointer, _ []byte) bool {
		more := out.add(unsafe.Slice((*string)(p), 1), []unsafe.Pointer{unsafe.Add(p, accOffset)})
		return more && (!g.task.DropIsDue() || out.Flush()) // a result may be a small part of a large accumulator
	})
}

// feedEntries feeds keys that are in memory only.
func (g *aggregator) feedEntries(entries hashtable.Entries, out *results) {
	var buffer [exec.VectorRows]unsafe.Pointer
	for entries.Len() > 0 {
		accs := buffer[:min(len(buffer), entries.Len())]
		for i := range accs {
			accs[i] = entries.Acc(i)
		}
		if !out.add(entries.Take(g.keys[:]), accs) {
			return
		}
	}
}

// entryCursor is the cursor over sorted entries of the table.
type entryCursor struct {
	entries hashtable.Entries
	at      int
	buf     []byte // a hash and a key
	acc     *layout.Layout
	rec     unsafe.Pointer // of Keyed.Moved
}

func (g *aggregator) cursor() *entryCursor {
	return &entryCursor{entries: g.sorted(), at: -1, acc: g.acc, rec: g.keyed.Moved.Make(1).First}
}

func (c *entryCursor) Next() (bool, error) { return c.advance(), nil }

// advance is Next, which cannot fail here.
func (c *entryCursor) advance() bool {
	c.at++
	return c.at < c.entries.Len()
}

func (c *entryCursor) Key() []byte { return c.entries.SortKey(c.at, &c.buf) }

func (c *entryCursor) Record() unsafe.Pointer {
	*(*string)(c.rec) = c.entries.Key(c.at)
	c.acc.Copy(unsafe.Add(c.rec, accOffset), c.entries.Acc(c.at))
	return c.rec
}

// Close does nothing: the table owns the entries.
func (c *entryCursor) Close() {}
