package exec

import (
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// Aggregate merges the accumulators of one partition and feeds the groups to out, until that returns false.
// If ordered is true, keys come in increasing order. Otherwise they come in the order of their ranks in the table, which is
// cheaper and the same in every run, or in no order if nothing downstream depends on it. What the task's share does not grant is
// spilled.
func Aggregate[V, A any](t *Task, src Source, x Keyed[V, A], ordered bool, out func(Groups) bool) error {
	g := newAggregator(t, x, ordered && !t.anyOrder)
	defer g.release()
	if err := g.collect(src); err != nil {
		return err
	}
	if err := g.feed(out); err != nil {
		return err
	}
	if g.reading().runs == 0 { // keys that are merged with runs are views of the table
		g.table.Recycle(&x.Spares.aggregating)
	}
	g.drop()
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
	// parts are the spilled runs of each part of the keys, in the order of the output: of each range of hashes, or of all keys
	// if these come out in increasing order.
	parts []runs
	// pointed returns the bytes that an accumulator points to. Some of them may be in the batches that were read. It is nil if
	// accumulators point to nothing.
	pointed  func(*A) int64
	reserved int64              // taken for reading runs
	keys     [vectorRows]string // that are being fed
}

func newAggregator[V, A any](t *Task, x Keyed[V, A], ordered bool) *aggregator[V, A] {
	keyer, err := batch.KeyerOf[string]()
	t.check(err) // cannot fail: strings have an order
	g := &aggregator[V, A]{
		task: t, keyed: x, keyer: keyer, table: hashtable.Reuse[A](&x.Spares.aggregating, t.Share, hashtable.Of(x.Node)),
		ordered: ordered, parts: make([]runs, hashtable.Ranges), pointed: batch.Pointed[A](),
	}
	if ordered {
		g.parts = g.parts[:1]
	}
	typ := typeOf(x.Codec)
	for i := range g.parts {
		g.parts[i] = newRuns(t, x.Node, typ, keyOrder(x.Node, keyer.Rows(), ordered), g.fold)
	}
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

// makeRoom spills enough of the table for more keys, or waits for memory if the table is too small to spill.
func (g *aggregator[V, A]) makeRoom(keys *batch.Vector) error {
	switch {
	case g.table.Len() == 0, g.task.small(g.table.Bytes() + g.table.Missing(keys)):
		return awaitReserve(g.task, g.table, keys)
	case g.ordered, g.pointed != nil, !g.task.Share.Take(0):
		// A part of the table would not be enough: accumulators of other parts may point to the same batches, and an overdrawn
		// share has to return what other tasks are entitled to.
		return g.spill()
	default:
		return g.table.Evict(spillBytes, g.task.maybeYield, g.spillEntries)
	}
}

// spill writes the whole table to the runs of its parts and clears it.
func (g *aggregator[V, A]) spill() error {
	for part, entries := range g.sorted() {
		if err := g.spillEntries(part, entries); err != nil {
			return err
		}
	}
	g.table.Clear()
	return nil
}

// sorted sorts the table and returns the entries of each part.
func (g *aggregator[V, A]) sorted() []hashtable.Entries[A] {
	entries := g.table.Sort(!g.ordered, g.task.maybeYield)
	if g.ordered {
		return []hashtable.Entries[A]{entries}
	}
	return entries.Split()
}

// spillEntries writes sorted entries as a run of a part.
func (g *aggregator[V, A]) spillEntries(part int, entries hashtable.Entries[A]) error {
	if entries.Len() == 0 {
		return nil
	}
	return g.parts[part].spill(func(add func(rec unsafe.Pointer)) {
		for c := (&entryCursor[A]{entries: entries}); c.at < entries.Len(); c.at++ {
			add(c.Record())
		}
	})
}

// feed calls out with each key and its accumulator until out returns false.
func (g *aggregator[V, A]) feed(out func(Groups) bool) error {
	if err := g.reserve(); err != nil {
		return err
	}
	if g.task.anyOrder && g.reading().runs == 0 {
		g.feedEntries(g.table.Compact(), out)
		return nil
	}
	for part, entries := range g.sorted() {
		if more, err := g.feedPart(part, entries, out); err != nil || !more {
			return err
		}
	}
	return nil
}

// reserve takes the memory for reading the runs of any one part. It does so before any key is fed, as downstream operators may
// take the rest of the share afterwards.
func (g *aggregator[V, A]) reserve() error {
	read := g.reading()
	if read.runs == 0 {
		return nil
	}
	if g.task.Share.Take(read.bytes()) {
		g.reserved = read.bytes()
		return nil
	}
	if err := g.spill(); err != nil {
		return err
	}
	g.table.Release()
	read = g.reading()
	if err := g.task.awaitReading(&read); err != nil {
		return err
	}
	defer func() { g.reserved = read.bytes() }() // deferred, as merging runs may panic
	for g.reading().runs > read.runs {
		for r := range g.parts { // each may reduce how many runs can be read at a time
			if err := g.parts[r].mergeTo(&read); err != nil {
				return err
			}
		}
	}
	return nil
}

// reading returns what it takes to read all runs of any one part at a time.
func (g *aggregator[V, A]) reading() (r reading) {
	for i := range g.parts {
		part := g.parts[i].reading()
		r.cost, r.runs = max(r.cost, part.cost), max(r.runs, part.runs)
	}
	return r
}

// feedPart feeds the keys of one part in order: those of its runs and of entries.
func (g *aggregator[V, A]) feedPart(part int, entries hashtable.Entries[A], out func(Groups) bool) (more bool, err error) {
	runs := &g.parts[part]
	if len(runs.all) == 0 {
		return g.feedEntries(entries, out), nil
	}
	open, err := runs.openSome(runs.all, 0)
	if err != nil {
		return false, err
	}
	open = append(open, &entryCursor[A]{entries: entries, at: -1})
	more = true
	err = runs.mergeFolded(open, func(p unsafe.Pointer, _ []byte) bool {
		rec := (*batch.KV[string, A])(p)
		more = out(Groups{keys: unsafe.Slice(&rec.Key, 1), accs: strided{first: unsafe.Pointer(&rec.Value)}})
		return more
	})
	return more, err
}

// feedEntries feeds keys that are in memory only.
func (g *aggregator[V, A]) feedEntries(entries hashtable.Entries[A], out func(Groups) bool) (more bool) {
	for entries.Len() > 0 {
		accs := strided{unsafe.Pointer(entries.Acc(0)), g.table.SlotBytes()}
		if !out(Groups{keys: entries.Take(g.keys[:]), accs: accs}) {
			return false
		}
	}
	return true
}

// drop deletes what was spilled.
func (g *aggregator[V, A]) drop() {
	for r := range g.parts {
		g.parts[r].drop()
	}
}

func (g *aggregator[V, A]) release() {
	g.table.Release()
	g.task.Share.Give(g.reserved)
	g.reserved = 0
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
