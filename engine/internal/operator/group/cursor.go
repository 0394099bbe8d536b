package group

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/exec/hashtable"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/spill"
)

// groupTableCursor is the cursor over the records of a groupTable, in the order of their keys, after arrange. It fetches a vector of
// values at a time. They may be scattered over memory, and this way their cache misses overlap.
type groupTableCursor struct {
	groups   *groupTable
	keys     hashtable.Entries // all of them, sorted
	next     int               // of keys
	from, to int               // the rows or values of the key before next that have not been fetched
	// alone is set if no merge or spill reads the cursor. Then only the first record of a group needs its key.
	alone bool

	recs  layout.Values
	keyOf []int   // the number in keys of each of recs
	ids   []rowID // of recs, if the table has rows
	at    int     // in recs
	buf   []byte  // a hash and a key
}

func newGroupTableCursor(g *groupTable, keys hashtable.Entries) *groupTableCursor {
	n := min(spill.CursorRows(int64(g.typ.Size)), exec.CopiedRows(g.copied))
	return &groupTableCursor{groups: g, keys: keys, keyOf: make([]int, 0, n), recs: g.typ.Make(n)}
}

func (c *groupTableCursor) Next() (bool, error) { return c.advance(), nil }

// advance is Next, which cannot fail here.
func (c *groupTableCursor) advance() bool {
	if c.at++; c.at >= len(c.keyOf) {
		c.fill()
	}
	return c.at < len(c.keyOf)
}

// fill fetches the next records.
func (c *groupTableCursor) fill() {
	g := c.groups
	c.at, c.ids, c.keyOf = 0, c.ids[:0], c.keyOf[:0]
	for len(c.keyOf) < cap(c.keyOf) && (c.from < c.to || c.next < c.keys.Len()) {
		if c.from == c.to {
			group := *(*uint32)(c.keys.Accs().At(c.next))
			c.from, c.to = g.starts[group], g.starts[group+1]
			c.next++
		}
		n, recs := min(c.to-c.from, cap(c.keyOf)-len(c.keyOf)), g.typ.Values(c.recs.At(len(c.keyOf)))
		g.key.Clear(recs.First, 1)
		g.keyer.DecodeAll([]string{c.keys.Key(c.next - 1)}, recs.First, 0)
		if !c.alone && n > 1 {
			g.key.CopyEach(g.typ.Values(recs.At(1)), layout.Values{First: recs.First}, n-1)
		}
		if g.value != nil {
			g.value.CopyEach(recs.Field(g.valueOffset), layout.Values{First: g.values.At(c.from), Stride: g.value.Size}, n)
		} else {
			c.ids = append(c.ids, g.rows[c.from:c.from+n]...)
		}
		for range n {
			c.keyOf = append(c.keyOf, c.next-1)
		}
		c.from += n
	}
	g.task.CountRun(int64(len(c.ids)) * g.copied)
	const value = 1 // the field of batch.KV
	for i, id := range c.ids {
		g.decoders[id.record].ReadField(value, c.recs.At(i), int(id.row))
	}
}

func (c *groupTableCursor) Key() []byte { return c.keys.SortKey(c.keyOf[c.at], &c.buf) }

func (c *groupTableCursor) Record() unsafe.Pointer { return c.recs.At(c.at) }

// Close does nothing: the groupTable owns the records.
func (c *groupTableCursor) Close() {}
