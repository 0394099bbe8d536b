package exec

import (
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// rowGroups knows which rows of some batches belong to each key.
//
// For example, take the rows b1, a2, b3 and c4, with a letter as the key. The groups are numbered in the order of their first
// rows, so b is group 0, a is 1 and c is 2. After index, the fields are:
//
//	group   0 1 0 2       of each row
//	rows    b1 b3 a2 c4   by group
//	starts  0 2 3 4       of each group in rows, and the end
type rowGroups struct {
	table   *hashtable.Table[uint32] // the number of each key's group
	records []arrow.Record
	first   int // the first row of records[0] that is held
	group   []uint32
	starts  []int
	rows    []rowID // within a group, in the order in which they came

	vector batch.Vector
	at     [vectorRows]uint32
	fresh  [vectorRows]bool
}

// rowID is a row of rowGroups.records.
type rowID struct{ record, row uint32 }

// groupRowBytes is the memory of a row in addition to its batch: in group, which may be half empty, in rows and in starts.
const groupRowBytes = 8 + 8 + 8

// groupBatchBytes is the memory of a batch in addition to its buffers.
const groupBatchBytes = 512

// number adds the groups of n rows, whose keys are in g.vector.
func (g *rowGroups) number(n int) {
	known := uint32(g.table.Len())
	g.table.Locate(&g.vector, g.at[:], g.fresh[:])
	for i := range n {
		acc := g.table.Acc(g.at[i])
		if g.fresh[i] {
			*acc = known
			known++
		}
		g.group = append(g.group, *acc)
	}
}

// index fills rows and starts by a counting sort, which keeps the order of the rows of a group.
func (g *rowGroups) index() {
	// While rows are filled, starts[n+1] is where the next row of group n goes. In the end that is where the group ends.
	g.starts = make([]int, g.table.Len()+2)
	for _, n := range g.group {
		g.starts[n+2]++
	}
	for n := 2; n < len(g.starts); n++ {
		g.starts[n] += g.starts[n-1]
	}
	g.rows = make([]rowID, len(g.group))
	rec, row := 0, g.first
	for _, n := range g.group {
		for row == int(g.records[rec].NumRows()) {
			rec, row = rec+1, 0
		}
		g.rows[g.starts[n+1]] = rowID{uint32(rec), uint32(row)}
		g.starts[n+1]++
		row++
	}
}

// rowsOf returns the rows of a group after index.
func (g *rowGroups) rowsOf(group uint32) []rowID {
	return g.rows[g.starts[group]:g.starts[group+1]]
}

// numbers returns the number of each of rows, in the order in which they came.
func (g *rowGroups) numbers() []uint32 {
	starts := make([]uint32, len(g.records)) // the number of the first row of each record
	for i := 1; i < len(starts); i++ {
		starts[i] = starts[i-1] + uint32(g.records[i-1].NumRows())
	}
	numbers := make([]uint32, len(g.rows))
	for i, id := range g.rows {
		numbers[i] = starts[id.record] + id.row
	}
	return numbers
}

// groupsAt gives the groups of the keys at these places of the table, where found is true.
func (g *rowGroups) groupsAt(places []uint32, found []bool, groups []uint32) {
	for i, ok := range found {
		if ok {
			groups[i] = *g.table.Acc(places[i])
		}
	}
}

// groupTable holds records in memory, as the batches in which they came, with their groups. Its owner takes the memory.
type groupTable[K, V any] struct {
	rowGroups
	task     *Task
	codec    *batch.Codec[batch.KV[K, V]]
	keyer    *batch.Keyer[K]
	decoders []*batch.Decoder[batch.KV[K, V]] // of records
	read     [vectorRows]batch.KV[K, V]
}

func newGroupTable[K, V any](t *Task, codec *batch.Codec[batch.KV[K, V]], keyer *batch.Keyer[K], table *hashtable.Table[uint32]) *groupTable[K, V] {
	return &groupTable[K, V]{rowGroups: rowGroups{table: table}, task: t, codec: codec, keyer: keyer}
}

// collect adds all records of src, and calls seen with each vector of them. The table has room for them.
func (g *groupTable[K, V]) collect(src Source, seen func(rows []batch.KV[K, V])) error {
	for {
		rec, err := g.task.next(src)
		if err == io.EOF { //nolint:errorlint // see vectors
			return nil
		}
		if err != nil {
			return err
		}
		if err := g.add(rec, func(from int) { seen(g.read[:min(len(g.read), int(rec.NumRows())-from)]) }); err != nil {
			return err
		}
	}
}

// add adds a batch, and owns it afterwards. Before it adds a vector of rows, it calls reserve with the number of the first one. Their
// keys are in g.vector.
func (g *groupTable[K, V]) add(rec arrow.Record, reserve func(from int)) error {
	d := g.codec.NewDecoder()
	g.records, g.decoders = append(g.records, rec), append(g.decoders, d)
	rec.Retain()
	_, err := recordVectors(g.task, d, rec, g.read[:], func(rows []batch.KV[K, V], from int) bool {
		g.task.maybeYield()
		g.keyer.Normalise(&g.vector, &rows[0].Key, unsafe.Sizeof(rows[0]), len(rows))
		reserve(from)
		g.number(len(rows))
		return true
	})
	return err
}

// value decodes the value of a row into that of kv.
func (g *groupTable[K, V]) value(id rowID, kv *batch.KV[K, V]) {
	const value = 1 // the field of batch.KV
	g.decoders[id.record].ReadField(value, kv, int(id.row))
}

// clear releases all rows. If the last batch is still being added, it keeps that batch from a given row on.
func (g *groupTable[K, V]) clear(adding bool, from int) {
	n := len(g.records)
	if adding {
		n--
	}
	releaseAll(g.records[:n])
	g.records, g.decoders = append(g.records[:0], g.records[n:]...), append(g.decoders[:0], g.decoders[n:]...)
	g.first, g.group, g.rows, g.starts = from, g.group[:0], nil, nil
}

// drop releases the records, of which strings stay valid, and keeps the groups.
func (g *groupTable[K, V]) drop() {
	releaseAll(g.records)
	g.records, g.decoders, g.group = nil, nil, nil
}

func (g *groupTable[K, V]) release() {
	g.clear(false, 0)
	g.table.Release()
}

// groupTableCursor is the cursor over the records of a groupTable, in the order of their keys, after index. It decodes a vector of
// values at a time. They are scattered over memory, and this way their cache misses overlap.
type groupTableCursor[K, V any] struct {
	groups *groupTable[K, V]
	keys   hashtable.Entries[uint32] // all of them, sorted
	next   int                       // of keys
	rest   []rowID                   // of the key before next, which have not been decoded
	ids    []rowID                   // of recs
	keyOf  []int                     // the number in keys of each of recs
	recs   []batch.KV[K, V]
	at     int    // in recs
	buf    []byte // a hash and a key
}

func newGroupTableCursor[K, V any](g *groupTable[K, V], keys hashtable.Entries[uint32]) *groupTableCursor[K, V] {
	n := cursorRows(g.codec.Rows().Size())
	return &groupTableCursor[K, V]{groups: g, keys: keys, ids: make([]rowID, 0, n), keyOf: make([]int, 0, n), recs: make([]batch.KV[K, V], 0, n)}
}

func (c *groupTableCursor[K, V]) Next() (bool, error) { return c.step(), nil }

// step is Next, which cannot fail here.
func (c *groupTableCursor[K, V]) step() bool {
	if c.at++; c.at >= len(c.recs) {
		c.fill()
	}
	return c.at < len(c.recs)
}

// fill decodes the next records.
func (c *groupTableCursor[K, V]) fill() {
	g := c.groups
	c.at, c.ids, c.keyOf, c.recs = 0, c.ids[:0], c.keyOf[:0], c.recs[:0]
	for len(c.ids) < cap(c.ids) {
		if len(c.rest) == 0 {
			if c.next == c.keys.Len() {
				break
			}
			c.rest = g.rowsOf(*c.keys.Acc(c.next))
			c.next++
		}
		some := c.rest[:min(len(c.rest), cap(c.ids)-len(c.ids))]
		c.rest = c.rest[len(some):]
		c.ids = append(c.ids, some...)
		for range some {
			c.keyOf = append(c.keyOf, c.next-1)
		}
	}
	c.recs = c.recs[:len(c.ids)]
	for i, id := range c.ids {
		g.value(id, &c.recs[i])
	}
	for i, key := range c.keyOf {
		if i > 0 && c.keyOf[i-1] == key {
			c.recs[i].Key = c.recs[i-1].Key
		} else {
			c.recs[i].Key = g.keyer.Decode(c.keys.Key(key))
		}
	}
}

func (c *groupTableCursor[K, V]) Key() []byte { return c.keys.SortKey(c.keyOf[c.at], &c.buf) }

func (c *groupTableCursor[K, V]) Record() unsafe.Pointer { return unsafe.Pointer(&c.recs[c.at]) }

// Close does nothing: the groupTable owns the records.
func (c *groupTableCursor[K, V]) Close() {}
