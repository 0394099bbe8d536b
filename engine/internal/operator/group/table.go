package group

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/exec/hashtable"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/keyed"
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
	at     [exec.VectorRows]uint32
	fresh  [exec.VectorRows]bool
}

// rowID is a row of rowGroups.records.
type rowID struct{ record, row uint32 }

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

// count prepares a counting sort, which keeps the order of the rows of a group. Afterwards starts[n+1] is where the next row of group n goes.
// When all rows have been placed, that is where the group ends.
func (g *rowGroups) count() {
	g.starts = make([]int, g.table.Len()+2)
	for _, n := range g.group {
		g.starts[n+2]++
	}
	for n := 2; n < len(g.starts); n++ {
		g.starts[n] += g.starts[n-1]
	}
}

// index fills rows and starts.
func (g *rowGroups) index() {
	g.count()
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

// groupTable holds records in memory, as the batches in which they came, with their groups. Its owner takes the memory.
type groupTable struct {
	rowGroups
	task     *exec.Task
	typ      *exec.Type // a KV
	key      *layout.Layout
	keyer    *batch.RowKeyer
	decoders []*batch.RowDecoder // of records
	read     layout.Values
	copied   int64 // the most bytes that decoding a record copies, by the averages of the batches
	// Small values are decoded in the order of the batches and copied to their groups. Decoding them by group would miss the processor's
	// cache for each field. Value is nil for other types, and values takes the place of rows otherwise.
	value       *layout.Layout
	valueOffset uintptr
	values      layout.Values
}

func newGroupTable(t *exec.Task, node int, in *keyed.Side) *groupTable {
	table := hashtable.New(reflect.TypeFor[uint32](), t.Share, hashtable.MinSlots, hashtable.Of(node))
	g := &groupTable{
		rowGroups: rowGroups{table: table}, task: t, typ: in.Type, key: layout.Of(in.Fields[0].Type), keyer: in.RowKeyer.Clone(), read: in.Type.Make(exec.VectorRows),
	}
	if f := in.Type.Type.Field(1); f.Type.Size() <= exec.SmallBytes && batch.RowListed(f.Type) == nil && !in.Type.Codec().Converts() {
		g.value, g.valueOffset = layout.Of(f.Type), f.Offset
	}
	return g
}

// rowBytes returns the memory of a row in addition to its batch: in group, which may be half empty, in starts, and in rows or values.
func (g *groupTable) rowBytes() int64 {
	if g.value != nil {
		return 8 + 8 + int64(g.value.Size)
	}
	return 8 + 8 + int64(unsafe.Sizeof(rowID{}))
}

// arrange fills starts, and rows or values.
func (g *groupTable) arrange() {
	if g.value == nil {
		g.index()
		return
	}
	g.count()
	g.values = g.value.Make(len(g.group))
	groups, read := g.group, g.read.Field(g.valueOffset) // of the rows that are being added, only g.vector is needed
	for i, from := 0, g.first; len(groups) > 0; {
		n := min(exec.VectorRows, g.decoders[i].Len()-from, len(groups))
		if n == 0 {
			i, from = i+1, 0
			continue
		}
		g.task.MaybeYield()
		g.decoders[i].Read(g.read.First, from, n)
		for k, group := range groups[:n] {
			g.value.Copy(g.values.At(g.starts[group+1]), read.At(k))
			g.starts[group+1]++
		}
		groups, from = groups[n:], from+n
	}
}

// add adds a batch, and owns it afterwards. Before it adds a vector of rows, it calls reserve with the number of the first one. Their
// keys are in g.vector.
func (g *groupTable) add(rec arrow.Record, reserve func(from int)) error {
	d := g.typ.Codec().NewDecoder()
	g.records, g.decoders = append(g.records, rec), append(g.decoders, d)
	g.copied = max(g.copied, g.typ.CopiedBytes(rec))
	rec.Retain()
	_, err := exec.BatchVectors(g.task, g.typ, d, rec, g.read.First, func(first unsafe.Pointer, from, n int) bool {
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
	exec.ReleaseAll(g.records[:n])
	g.typ.Clear(g.read.First, exec.VectorRows)
	g.records, g.decoders = slices.Delete(g.records, 0, n), slices.Delete(g.decoders, 0, n)
	g.first, g.group, g.rows, g.starts, g.values = from, g.group[:0], nil, nil, layout.Values{}
}

func (g *groupTable) release() {
	g.clear(false, 0)
	g.table.Release()
}
