package group

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/mergesort"
)

// groupTable holds records in memory, and knows which of them belong to each key. Its owner takes the memory.
//
// For example, take the rows b1, a2, b3 and c4, with a letter as the key. The groups are numbered in the order of their
// first rows, so b is group 0, a is 1 and c is 2, and the rows have the groups 0 1 0 2. A counting sort by these numbers
// gives b1 b3 a2 c4. It keeps the order within a group, so values that came sorted need no sorting.
type groupTable struct {
	task     *exec.Task
	typ      *exec.Type // a KV
	keyer    *batch.RowKeyer
	sorted   bool             // the values of each group have an order
	table    *hashtable.Table // of groupEntry
	records  *held.Records
	batches  []batchRows     // one for each batch of records
	rows     int             // in batches
	arranged []mergesort.Row // the result of arrange

	decoder *batch.RowDecoder
	read    layout.Values
	keys    batch.Vector // of read
	places  [exec.VectorRows]uint32
	fresh   [exec.VectorRows]bool
}

// groupEntry is the accumulator of a key.
type groupEntry struct{ number uint32 }

// batchRows describes consecutive rows of a batch.
type batchRows struct {
	first    int // the earlier rows have been spilled
	groups   []uint32
	prefixes []uint64 // of the sort keys, if the values are sorted
}

// newGroupTable returns an empty table. Order may be zero.
func newGroupTable(t *exec.Task, node int, in *keyed.Side, order held.Order) *groupTable {
	return &groupTable{
		task: t, typ: in.Type, keyer: in.RowKeyer.Clone(), sorted: order.Key != nil,
		table:   hashtable.New(reflect.TypeFor[groupEntry](), t.Share, hashtable.MinSlots, hashtable.Of(node)),
		records: held.New(t, in.Type, order),
		decoder: in.Type.Codec().NewDecoder(), read: in.Type.Make(exec.VectorRows),
	}
}

// lastBytes returns the memory of the last batch so far, including what arrange will need for its rows.
func (g *groupTable) lastBytes() int64 {
	const groupBytes, startBytes = 4, 4
	rowBytes := int64(groupBytes + startBytes + mergesort.RowBytes)
	if g.sorted {
		rowBytes += mergesort.RowBytes // first the prefix, and then the sorter's scratch
	}
	return g.records.LastBytes() + rowBytes*int64(g.decoder.Len())
}

// add adds a batch, and owns it afterwards. Before it adds a vector of rows, it calls reserve, which may empty the table.
// Their keys are in g.keys.
func (g *groupTable) add(rec arrow.Record, reserve func()) error {
	rows := batchRows{groups: bufpool.GetSlice[uint32](int(rec.NumRows()))[:0]}
	if g.sorted {
		rows.prefixes = bufpool.GetSlice[uint64](int(rec.NumRows()))[:0]
	}
	g.batches = append(g.batches, rows)
	if err := g.records.Add(rec); err != nil {
		rec.Release()
		return g.task.Blame(err, nil)
	}
	_, err := exec.BatchVectors(g.task, g.typ, g.decoder, rec, g.read.First, func(first unsafe.Pointer, from, n int) bool {
		g.keyer.Normalise(&g.keys, first, g.typ.Size, n)
		reserve()
		g.records.Keep(first, from, n)
		last := &g.batches[len(g.batches)-1]
		last.groups = g.appendGroups(last.groups)
		if g.sorted {
			last.prefixes = g.records.AddKeys(last.prefixes, g.read, n, true)
		}
		g.rows += n
		return true
	})
	return err
}

// appendGroups appends the group of each key in g.keys.
func (g *groupTable) appendGroups(groups []uint32) []uint32 {
	known := uint32(g.table.Len())
	g.table.Locate(&g.keys, g.places[:], g.fresh[:])
	entries := g.table.Accs()
	for i, place := range g.places[:len(g.keys.Words)] {
		entry := (*groupEntry)(entries.At(int(place)))
		if g.fresh[i] {
			entry.number = known
			known++
		}
		groups = append(groups, entry.number)
	}
	return groups
}

// arrange returns the rows by group, and where each group starts, followed by the end. The table must be emptied before
// more rows are added.
func (g *groupTable) arrange() (rows []mergesort.Row, starts []uint32) {
	// While rows are placed, starts[n+1] is where the next row of group n goes. Afterwards that is the group's end.
	starts = make([]uint32, g.table.Len()+2)
	for _, b := range g.batches {
		g.task.MaybeYield()
		for _, n := range b.groups {
			starts[n+2]++
		}
	}
	for n := 2; n < len(starts); n++ {
		starts[n] += starts[n-1]
	}
	rows = bufpool.GetSlice[mergesort.Row](g.rows)
	g.arranged = rows
	for i, b := range g.batches {
		g.task.MaybeYield()
		b.place(rows, starts[1:], held.At(i, b.first))
		bufpool.PutSlice(b.groups)
		bufpool.PutSlice(b.prefixes)
		g.batches[i] = batchRows{first: b.first + len(b.groups)}
	}
	starts = starts[:len(starts)-1]
	if g.sorted {
		sorter := mergesort.Sorter{Pause: g.task.MaybeYield, Tail: g.records.Tails()}
		for n, end := range starts[1:] {
			sorter.Sort(rows[starts[n]:end])
		}
	}
	return rows, starts
}

// place stores each row at the next place of its group. At is that of the first row.
func (b *batchRows) place(rows []mergesort.Row, next []uint32, at uint64) {
	for i, n := range b.groups {
		row := mergesort.Row{At: at + uint64(i)}
		if b.prefixes != nil {
			row.Prefix = b.prefixes[i]
		}
		rows[next[n]] = row
		next[n]++
	}
}

// clear releases all rows. If the last batch is still being added, it stays for the rest of its rows.
func (g *groupTable) clear(adding bool) {
	n := len(g.batches)
	if adding {
		n--
	} else {
		g.typ.Clear(g.read.First, exec.VectorRows)
	}
	g.records.Release(n)
	bufpool.PutSlice(g.arranged)
	g.batches, g.rows, g.arranged = slices.Delete(g.batches, 0, n), 0, nil
}

func (g *groupTable) release() {
	g.clear(false)
	g.table.Release()
}
