package group

import (
	"bytes"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/held"
	"fletch/internal/base/data/mergesort"
)

// groupCursor walks groups of records in the order of their keys. Its methods unwind the run if they fail.
type groupCursor interface {
	// nextGroup skips the rest of the current group, and returns the first records of the next one; none at the end.
	// Records are valid until the cursor moves again.
	nextGroup() []unsafe.Pointer
	// more returns the next records of the current group; none at its end.
	more() []unsafe.Pointer
	// key returns the bytes by which the current group is ordered.
	key() []byte
}

// tableCursor is the groupCursor of a groupTable. It fetches a vector of records at a time, which may span many groups.
type tableCursor struct {
	records *held.Records
	keys    hashtable.Entries // sorted
	rows    []mergesort.Row   // see groupTable.arrange
	starts  []uint32

	current int              // the current group's index in keys
	left    int              // its records that have not been returned
	fetched []unsafe.Pointer // the records that come next
	rest    []mergesort.Row  // the rows after them, up to the end of their group
	after   int              // the index in keys of the group after that

	some [exec.VectorRows]mergesort.Row
	buf  []byte // a hash and a key
}

func newTableCursor(g *groupTable, ordered bool) *tableCursor {
	c := &tableCursor{records: g.records, current: -1}
	c.rows, c.starts = g.arrange()
	c.keys = g.table.Sort(!ordered, g.task.MaybeYield)
	return c
}

// rowsOf returns the rows of a group by its index in keys.
func (c *tableCursor) rowsOf(index int) []mergesort.Row {
	n := (*groupEntry)(c.keys.Accs().At(index)).number
	return c.rows[c.starts[n]:c.starts[n+1]]
}

// fetch returns the next records, whatever their groups; none at the end.
func (c *tableCursor) fetch() []unsafe.Pointer {
	some, n := c.some[:c.records.FetchLimit()], 0
	for n < len(some) && (len(c.rest) > 0 || c.after < c.keys.Len()) {
		if len(c.rest) == 0 {
			c.rest = c.rowsOf(c.after)
			c.after++
		}
		copied := copy(some[n:], c.rest)
		c.rest, n = c.rest[copied:], n+copied
	}
	return c.records.Fetch(some[:n])
}

func (c *tableCursor) nextGroup() []unsafe.Pointer {
	if c.left > len(c.fetched) {
		c.fetched, c.rest = nil, nil
	} else {
		c.fetched = c.fetched[c.left:]
	}
	c.current, c.left = c.current+1, 0
	if c.current < c.keys.Len() {
		c.left = len(c.rowsOf(c.current))
	}
	return c.more()
}

func (c *tableCursor) more() []unsafe.Pointer {
	if c.left > 0 && len(c.fetched) == 0 {
		c.fetched = c.fetch()
	}
	recs := c.fetched[:min(c.left, len(c.fetched))]
	c.fetched, c.left = c.fetched[len(recs):], c.left-len(recs)
	return recs
}

func (c *tableCursor) key() []byte { return c.keys.SortKey(c.current, &c.buf) }

// mergeCursor is the groupCursor of records that have been spilled. It returns one record at a time.
type mergeCursor struct {
	task    *exec.Task
	records mergesort.Cursor
	// prefix makes the group's key if the records' keys only begin with it. Otherwise it is nil.
	prefix  exec.SortKey
	encoded []byte // the group's key
	ended   bool   // there is no current record
	inGroup bool   // the current record belongs to the group
	one     [1]unsafe.Pointer
}

// newMergeCursor returns the groups of sorted records. The caller closes these.
func newMergeCursor(t *exec.Task, records mergesort.Cursor, prefix exec.SortKey) (*mergeCursor, error) {
	found, err := records.Next()
	return &mergeCursor{task: t, records: records, prefix: prefix, ended: !found}, err
}

func (c *mergeCursor) nextGroup() []unsafe.Pointer {
	for len(c.more()) > 0 {
		c.task.Advance()
	}
	switch {
	case c.ended:
		return nil
	case c.prefix != nil:
		c.encoded = c.prefix(c.encoded[:0], c.records.Record())
	default:
		c.encoded = append(c.encoded[:0], c.records.Key()...)
	}
	c.inGroup, c.one[0] = true, c.records.Record()
	return c.one[:]
}

func (c *mergeCursor) more() []unsafe.Pointer {
	if !c.inGroup {
		return nil
	}
	found, err := c.records.Next()
	c.task.AbortOn(err)
	c.ended, c.inGroup = !found, found && c.belongs(c.records.Key())
	if !c.inGroup {
		return nil
	}
	c.one[0] = c.records.Record()
	return c.one[:]
}

func (c *mergeCursor) belongs(key []byte) bool {
	return (len(key) == len(c.encoded) || c.prefix != nil) && bytes.HasPrefix(key, c.encoded)
}

func (c *mergeCursor) key() []byte { return c.encoded }
