package join

import (
	"math"
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/exec/hashtable"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/keyset"
)

// joinTable is the build side of a join. The rows with one key are a group. Once it is made, several attempts may read it at a time.
type joinTable struct {
	side int

	// One of these finds the group of a key:
	ranks *rankIndex
	table *hashtable.Table // of uint32; integer keys are in it as int64

	groups  int
	present []bool   // by group: it has a row; nil if all have
	group   []uint32 // by row, or noGroup; nil unless records make results of their own
	starts  []uint32 // by group: where it begins in members, and then the end of the last one; nil if each has one row
	members []uint32 // the rows by group; nil if each row has its own number as its group

	// The records are in one of these, unless only their keys matter. A function may change a list, so each pair decodes lists again.
	recs    layout.Values
	batches []arrow.Record
	places  []tableRow // by row, in batches

	sets []*keyset.Set // by part of the key, as far as there are any: see keyed.Side.Parts
}

// tableRow is a row of joinTable.batches.
type tableRow struct{ record, row uint32 }

// noGroup is the group of a row without a key.
const noGroup = math.MaxUint32

// slotBytes is the size of a slot in the table of a join.
const slotBytes = 24

// keeps says in which form the table of an input keeps its records.
func (j *Operator) keeps(side int) (decoded, batches bool) {
	needed, listed := j.Pairs || j.marks(side), batch.RowListed(j.In[side].Type.Type) != nil
	return needed && !listed, needed && listed
}

// tableBytes returns the most memory that the table of an input takes, given the size of its batches, which it includes.
func (j *Operator) tableBytes(side int, rows, bytes int64) int64 {
	perRow := int64(4 + 4 + 4 + 1 + 1) // in group, starts, members and present, and whether it has matched
	if decoded, batches := j.keeps(side); decoded {
		perRow += int64(j.In[side].Type.Size)
	} else if batches {
		perRow += int64(unsafe.Sizeof(tableRow{}))
	}
	if j.In[side].IntegerKind != reflect.Invalid {
		perRow += 8
	} else {
		bytes *= 2 // long keys are copied
	}
	return indexBytes(rows) + perRow*rows + bytes
}

// indexBytes returns the memory for finding the groups of so many rows. A table needs room for a whole vector, even if no key is new.
func indexBytes(rows int64) int64 { return int64(hashtable.SlotsFor(rows+exec.VectorRows)) * slotBytes }

// newTable makes the table of an input, whose memory has been taken. The result is not nil even if there is an error.
func (j *Operator) newTable(t *exec.Task, side int, in *joinInput) (*joinTable, error) {
	b := &tableBuilder{joinTable: &joinTable{side: side}, task: t, in: j.In[side], keyer: j.In[side].NewKeyer(), rows: in.rows}
	b.group = make([]uint32, 0, in.rows)
	decoded, batches := j.keeps(side)
	if decoded {
		b.recs = b.in.Type.Make(int(in.rows))
	} else if batches {
		b.places = make([]tableRow, 0, in.rows)
	}
	if b.in.IntegerKind != reflect.Invalid {
		b.integers = make([]int64, 0, in.rows)
	} else {
		b.newHashTable()
	}
	if in.shared {
		b.sets = newPartSets(t, b.in, in)
	}
	if err := b.read(in); err != nil {
		return b.joinTable, err
	}
	if b.integers != nil {
		b.indexIntegers(in)
	} else if b.in.Valid != nil {
		b.present = make([]bool, b.groups)
		for _, group := range b.group {
			if group != noGroup {
				b.present[group] = true
			}
		}
	}
	if decoded || batches {
		b.arrange()
	}
	if !j.marks(side) {
		b.group = nil
	}
	return b.joinTable, nil
}

func (t *joinTable) release() {
	exec.ReleaseAll(t.batches)
	t.batches = nil
}

// tableBuilder has what is needed only while a joinTable is made.
type tableBuilder struct {
	*joinTable
	task     *exec.Task
	in       *keyed.Side
	keyer    *keyed.Keyer
	rows     int64
	integers []int64 // the keys of the rows that have one; nil unless they are integers

	vector batch.Vector
	at     [exec.VectorRows]uint32
	fresh  [exec.VectorRows]bool
	part   [exec.VectorRows]int64
}

func (b *tableBuilder) newHashTable() {
	b.table = hashtable.New(reflect.TypeFor[uint32](), nil, hashtable.SlotsFor(b.rows+exec.VectorRows), hashtable.Aggregating)
}

// read adds all records of src.
func (b *tableBuilder) read(src exec.Source) error {
	typ := b.in.Type
	d, scratch := typ.Codec().NewDecoder(), typ.Make(exec.VectorRows).First
	return b.task.EachBatch(src, func(rec arrow.Record) error {
		if b.places != nil {
			rec.Retain()
			b.batches = append(b.batches, rec)
		}
		_, err := exec.BatchVectors(b.task, typ, d, rec, scratch, b.add)
		return err
	})
}

// add adds n records, which begin at a row of the last batch.
func (b *tableBuilder) add(first unsafe.Pointer, from, n int) bool {
	typ, row := b.in.Type, len(b.group)
	b.group = b.group[:row+n] // checks that the input has no more rows than it was said to have
	if b.recs.First != nil {
		typ.CopyAll(b.recs.At(row), first, n)
	}
	for i := 0; i < n && b.places != nil; i++ {
		b.places = append(b.places, tableRow{uint32(len(b.batches) - 1), uint32(from + i)})
	}
	for i, set := range b.sets {
		b.in.IntegersOf(b.in.Parts[i], b.part[:n], first)
		for _, k := range b.part[:n] {
			set.Add(k)
		}
	}
	group, known := b.group[row:], len(b.integers)
	if b.integers != nil {
		b.integers = b.integers[:known+n]
		b.in.Integers(b.integers[known:], first)
	} else {
		b.keyer.Normalise(&b.vector, first, n)
		b.number(group)
	}
	if b.in.Valid == nil {
		return true
	}
	kept := b.integers[:known]
	for i := range group {
		if !b.in.HasKey(typ.Values(first).At(i)) {
			group[i] = noGroup
		} else if b.integers != nil {
			kept = append(kept, b.integers[known+i])
		}
	}
	b.integers = kept
	return true
}

// number stores the groups of the keys in b.vector. Groups are numbered in the order of their first rows.
func (b *tableBuilder) number(groups []uint32) {
	b.table.Locate(&b.vector, b.at[:], b.fresh[:])
	accs := b.table.Accs()
	for i := range groups {
		acc := (*uint32)(accs.At(int(b.at[i])))
		if b.fresh[i] {
			*acc = uint32(b.groups)
			b.groups++
		}
		groups[i] = *acc
	}
}

// indexIntegers finds the groups of integer keys.
func (b *tableBuilder) indexIntegers(in *joinInput) {
	lowest, highest := int64(math.MaxInt64), int64(math.MinInt64)
	for _, k := range b.integers {
		lowest, highest = min(lowest, k), max(highest, k)
	}
	if len(b.integers) == 0 {
		lowest, highest = 0, 0
	}
	reserved := indexBytes(b.rows)
	if bytes := rankBytesOf(lowest, highest); bytes <= reserved || bytes <= spareRankBytes && in.take(bytes-reserved) {
		b.ranks, b.groups = newRankIndex(lowest, highest, b.integers)
		in.unused += max(reserved-bytes, 0)
	} else {
		b.newHashTable()
	}
	var found [exec.VectorRows]uint32
	row := 0
	for from := 0; from < len(b.integers); from += exec.VectorRows {
		b.task.MaybeYield()
		keys := b.integers[from:min(from+exec.VectorRows, len(b.integers))]
		if b.ranks != nil {
			b.ranks.ranks(keys, found[:])
		} else {
			normaliseIntegers(&b.vector, keys)
			b.number(found[:len(keys)])
		}
		for _, group := range found[:len(keys)] {
			for b.group[row] == noGroup {
				row++
			}
			b.group[row] = group
			row++
		}
	}
	in.unused += 8 * b.rows
}

// arrange fills starts and members by a counting sort, which keeps the order of the rows of a group.
func (b *tableBuilder) arrange() {
	inOrder, unique := true, b.groups == len(b.group)
	for row, group := range b.group {
		inOrder, unique = inOrder && group == uint32(row), unique && group != noGroup
	}
	if inOrder && unique {
		return
	}
	b.members = make([]uint32, len(b.group))
	if unique {
		for row, group := range b.group {
			b.members[group] = uint32(row)
		}
		return
	}
	// While members are filled, starts[n+1] is where the next row of group n goes. In the end that is where the group ends.
	b.starts = make([]uint32, b.groups+2)
	for _, group := range b.group {
		if group != noGroup {
			b.starts[group+2]++
		}
	}
	for n := 2; n < len(b.starts); n++ {
		b.starts[n] += b.starts[n-1]
	}
	for row, group := range b.group {
		if group != noGroup {
			b.members[b.starts[group+1]] = uint32(row)
			b.starts[group+1]++
		}
	}
}

// integerKeyer normalises integer keys of any type, after they have been widened. It needs no memory of its own.
var integerKeyer, _ = batch.RowKeyerOf(reflect.TypeFor[int64]()) //nolint:errcheck // integers have an order

func normaliseIntegers(v *batch.Vector, keys []int64) {
	integerKeyer.Normalise(v, unsafe.Pointer(&keys[0]), 8, len(keys))
}
