package exec

import (
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
	"fletch/engine/internal/layout"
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
	table   *hashtable.Table // the number of each key's group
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
	accs := g.table.Accs()
	for i := range n {
		acc := (*uint32)(accs.At(int(g.at[i])))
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

// groupTable holds records in memory, as the batches in which they came, with their groups. Its owner takes the memory.
type groupTable struct {
	rowGroups
	task     *Task
	typ      *Type // a KV
	key      *layout.Layout
	keyer    *batch.RowKeyer
	decoders []*batch.RowDecoder // of records
	read     layout.Values
}

func newGroupTable(t *Task, node int, in *Side) *groupTable {
	table := hashtable.New(reflect.TypeFor[uint32](), t.Share, hashtable.MinSlots, hashtable.Of(node))
	return &groupTable{
		rowGroups: rowGroups{table: table}, task: t, typ: in.Type, key: layout.Of(in.fields[0].Type), keyer: in.keyer.Clone(), read: in.Type.Make(vectorRows),
	}
}

// add adds a batch, and owns it afterwards. Before it adds a vector of rows, it calls reserve with the number of the first one. Their
// keys are in g.vector.
func (g *groupTable) add(rec arrow.Record, reserve func(from int)) error {
	d := g.typ.codec.NewDecoder()
	g.records, g.decoders = append(g.records, rec), append(g.decoders, d)
	rec.Retain()
	_, err := recordVectors(g.task, g.typ, d, rec, g.read.First, func(first unsafe.Pointer, from, n int) bool {
		g.keyer.Normalise(&g.vector, first, g.typ.Size, n)
		reserve(from)
		g.number(n)
		return true
	})
	return err
}

// clear releases all rows. If the last batch is still being added, it keeps that batch from a given row on.
func (g *groupTable) clear(adding bool, from int) {
	n := len(g.records)
	if adding {
		n--
	}
	releaseAll(g.records[:n])
	g.records, g.decoders = append(g.records[:0], g.records[n:]...), append(g.decoders[:0], g.decoders[n:]...)
	g.first, g.group, g.rows, g.starts = from, g.group[:0], nil, nil
}

func (g *groupTable) release() {
	g.clear(false, 0)
	g.table.Release()
}

// groupTableCursor is the cursor over the records of a groupTable, in the order of their keys, after index. It decodes a vector of
// values at a time. They are scattered over memory, and this way their cache misses overlap.
type groupTableCursor struct {
	groups *groupTable
	keys   hashtable.Entries // all of them, sorted
	next   int               // of keys
	rest   []rowID           // of the key before next, which have not been decoded
	ids    []rowID           // of recs
	keyOf  []int             // the number in keys of each of recs
	recs   layout.Values
	at     int    // in recs
	buf    []byte // a hash and a key
}

func newGroupTableCursor(g *groupTable, keys hashtable.Entries) *groupTableCursor {
	n := cursorRows(int64(g.typ.Size))
	return &groupTableCursor{groups: g, keys: keys, ids: make([]rowID, 0, n), keyOf: make([]int, 0, n), recs: g.typ.Make(n)}
}

func (c *groupTableCursor) Next() (bool, error) { return c.step(), nil }

// step is Next, which cannot fail here.
func (c *groupTableCursor) step() bool {
	if c.at++; c.at >= len(c.ids) {
		c.fill()
	}
	return c.at < len(c.ids)
}

// fill decodes the next records.
func (c *groupTableCursor) fill() {
	g := c.groups
	c.at, c.ids, c.keyOf = 0, c.ids[:0], c.keyOf[:0]
	for len(c.ids) < cap(c.ids) {
		if len(c.rest) == 0 {
			if c.next == c.keys.Len() {
				break
			}
			c.rest = g.rowsOf(*(*uint32)(c.keys.Accs().At(c.next)))
			c.next++
		}
		some := c.rest[:min(len(c.rest), cap(c.ids)-len(c.ids))]
		c.rest = c.rest[len(some):]
		c.ids = append(c.ids, some...)
		for range some {
			c.keyOf = append(c.keyOf, c.next-1)
		}
	}
	const value = 1 // the field of batch.KV
	for i, id := range c.ids {
		g.decoders[id.record].ReadField(value, c.recs.At(i), int(id.row))
	}
	for i, key := range c.keyOf {
		if i > 0 && c.keyOf[i-1] == key {
			g.key.Copy(c.recs.At(i), c.recs.At(i-1))
		} else {
			g.key.Clear(c.recs.At(i), 1)
			g.keyer.DecodeAll([]string{c.keys.Key(key)}, c.recs.At(i), 0)
		}
	}
}

func (c *groupTableCursor) Key() []byte { return c.keys.SortKey(c.keyOf[c.at], &c.buf) }

func (c *groupTableCursor) Record() unsafe.Pointer { return c.recs.At(c.at) }

// Close does nothing: the groupTable owns the records.
func (c *groupTableCursor) Close() {}
