package join

import (
	"math"
	"reflect"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
)

// crewRows is the number of rows from which it pays to wake a crew.
const crewRows = 8192

// tableBuilder has what is needed only while a joinTable is made.
type tableBuilder struct {
	*joinTable
	task    *exec.Task
	crew    *crew // nil if the task works alone
	in      *keyed.Side
	integer bool // the keys are integers
	grows   bool // the hash table grows with its keys, which is worth the time if it is kept
	parts   []tablePart

	// For the hash table, which only the task fills:
	keyer  *keyed.Keyer
	vector batch.Vector
	at     [exec.VectorRows]uint32
	fresh  [exec.VectorRows]bool
}

// tablePart is consecutive rows of a table, which come from one input.
type tablePart struct {
	*tableBuilder
	input           *joinInput
	first           int
	groupOf         []uint32 // a range of joinTable.group
	integers        []int64  // the keys of the rows that have one
	lowest, highest int64    // of integers
	scratch         [exec.VectorRows]int64
}

// newTable makes the table of some inputs, in their order. The first one has taken the memory. The crew may be nil. The result is not nil
// even if there is an error.
func (j *Operator) newTable(t *exec.Task, c *crew, side int, inputs ...*joinInput) (*joinTable, error) {
	in := j.In[side]
	b := &tableBuilder{joinTable: &joinTable{side: side}, task: t, in: in, integer: in.IntegerKind != reflect.Invalid, keyer: in.NewCompactKeyer()}
	b.divide(inputs)
	// A table that grows has its earlier slots too, for a moment.
	if extra := indexBytes(b.rows) / 2; inputs[0].kept && inputs[0].take(extra) {
		b.grows = true
		defer inputs[0].give(extra)
	}
	decoded, batches := j.keeps(side)
	if decoded {
		b.recs = in.Type.Make(int(b.rows))
	} else if batches {
		b.places = make([]tableRow, b.rows)
	}
	if !b.integer {
		b.newHashTable()
	} else if !batches && len(inputs) > 1 && b.rows >= crewRows {
		b.crew = c
	}
	if inputs[0].shared {
		b.sets = newPartSets(t, in, inputs[0], b.rows)
	}
	if err := b.each((*tablePart).read); err != nil {
		return b.joinTable, err
	}
	last := &b.parts[len(b.parts)-1]
	b.group = b.group[:last.first+len(last.groupOf)]
	if b.integer {
		if err := b.indexIntegers(inputs[0]); err != nil {
			return b.joinTable, err
		}
	} else if in.Valid != nil {
		b.present = make([]bool, b.groups)
		for _, group := range b.group {
			if group != noGroup {
				b.present[group] = true
			}
		}
	}
	if b.table != nil {
		inputs[0].unused += indexBytes(b.rows) - int64(b.table.Slots())*slotBytes
	}
	if decoded || batches {
		b.arrange()
	}
	if !j.marks(side) {
		b.group = nil
		if decoded && inputs[0].kept && j.Residual == nil {
			b.cluster(inputs[0])
		}
	}
	return b.joinTable, nil
}

// newLastingTable makes a table that outlasts its inputs, which are in memory, or returns errNoMemory. The table takes
// over their memory.
func (j *Operator) newLastingTable(t *exec.Task, c *crew, side int, inputs ...*joinInput) (*joinTable, error) {
	in, rows, bytes := inputs[0], inputs[0].rows, inputs[0].bytes // the first input accounts for all
	for _, next := range inputs[1:] {
		rows, bytes, in.taken, next.taken = rows+next.rows, bytes+next.bytes, in.taken+next.taken, 0
	}
	if !in.take(j.tableBytes(side, rows, bytes) - bytes) {
		return nil, errNoMemory
	}
	table, err := j.newTable(t, c, side, inputs...)
	if err != nil {
		table.release()
		return nil, err
	}
	in.give(in.unused)
	in.taken = 0
	return table, nil
}

// divide makes a part for each input.
func (b *tableBuilder) divide(inputs []*joinInput) {
	b.parts = make([]tablePart, len(inputs))
	for i, in := range inputs {
		p := &b.parts[i]
		p.tableBuilder, p.input, p.first, p.lowest, p.highest = b, in, int(b.rows), math.MaxInt64, math.MinInt64
		b.rows += in.rows
	}
	b.group = make([]uint32, b.rows)
	for i := range b.parts {
		p := &b.parts[i]
		if p.groupOf = b.group[p.first : p.first : p.first+int(p.input.rows)]; b.integer {
			p.integers = make([]int64, 0, p.input.rows)
		}
	}
}

// each calls do for all parts. Without a crew, it does so in their order.
func (b *tableBuilder) each(do func(p *tablePart, t *exec.Task) error) error {
	if b.crew != nil {
		return b.crew.each(b.task, len(b.parts), func(t *exec.Task, i int) error { return do(&b.parts[i], t) })
	}
	for i := range b.parts {
		if err := do(&b.parts[i], b.task); err != nil {
			return err
		}
	}
	return nil
}

func (b *tableBuilder) newHashTable() {
	slots := hashtable.SlotsFor(b.rows + exec.VectorRows)
	if b.grows {
		slots = hashtable.MinSlots
	}
	b.table = hashtable.New(reflect.TypeFor[uint32](), nil, slots, hashtable.Aggregating)
	if b.rows >= cachedRows {
		b.filter = newHashFilter(b.rows)
	}
}

// read adds all records of the part's input.
func (p *tablePart) read(t *exec.Task) error {
	if p.input.rows == 0 && p.input.ended {
		return nil
	}
	typ := p.in.Type
	d, scratch := typ.Codec().NewDecoder(), typ.Make(exec.VectorRows).First
	err := t.EachBatch(p.input, func(rec arrow.Record) error {
		if p.places != nil {
			rec.Retain()
			p.batches = append(p.batches, rec)
			p.locators = append(p.locators, batch.NewLocator(rec))
		}
		_, err := exec.BatchVectors(t, typ, d, rec, scratch, p.add)
		return err
	})
	for _, k := range p.integers {
		p.lowest, p.highest = min(p.lowest, k), max(p.highest, k)
	}
	return err
}

// add adds n records, which begin at a row of the last batch.
func (p *tablePart) add(first unsafe.Pointer, from, n int) bool {
	typ, before := p.in.Type, len(p.groupOf)
	p.groupOf = p.groupOf[:before+n] // checks that the input has no more rows than it was said to have
	row := p.first + before
	if p.recs.First != nil {
		typ.CopyAll(p.recs.At(row), first, n)
	}
	for i := 0; i < n && p.places != nil; i++ {
		p.places[row+i] = tableRow{uint32(len(p.batches) - 1), uint32(from + i)}
	}
	for i, set := range p.sets {
		p.in.IntegersOf(p.in.Parts[i], p.scratch[:n], first)
		set.Add(p.scratch[:n]...)
	}
	group, known := p.groupOf[before:], len(p.integers)
	if p.integer {
		p.integers = p.integers[:known+n]
		p.in.Integers(p.integers[known:], first)
	} else {
		p.keyer.Normalise(&p.vector, first, n)
		p.number(group)
	}
	if p.in.Valid == nil {
		return true
	}
	kept := p.integers[:known]
	for i := range group {
		if !p.in.HasKey(typ.Values(first).At(i)) {
			group[i] = noGroup
		} else if p.integer {
			kept = append(kept, p.integers[known+i])
		}
	}
	p.integers = kept
	return true
}

// number stores the groups of the keys in b.vector. Groups are numbered in the order of their first rows.
func (b *tableBuilder) number(groups []uint32) {
	if b.grows {
		b.table.Reserve(&b.vector) // it has no share to refuse
	}
	b.table.Locate(&b.vector, b.at[:], b.fresh[:])
	if b.filter != nil {
		b.filter.add(&b.vector)
	}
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

// indexIntegers finds the groups of integer keys. In is the input that has the memory.
func (b *tableBuilder) indexIntegers(in *joinInput) error {
	lowest, highest := int64(math.MaxInt64), int64(math.MinInt64)
	for i := range b.parts {
		lowest, highest = min(lowest, b.parts[i].lowest), max(highest, b.parts[i].highest)
	}
	if lowest > highest {
		lowest, highest = 0, 0
	}
	reserved, spare := indexBytes(b.rows), int64(spareRankBytes)
	if in.shared { // a crew can fill it, and all tasks gain from it
		spare = max(spare, 2*reserved)
	}
	if bytes := rankBytesOf(lowest, highest); bytes <= reserved || bytes <= spare && in.take(bytes-reserved) {
		b.ranks = newRankIndex(lowest, highest)
		if err := b.each((*tablePart).addRanks); err != nil {
			return err
		}
		b.groups = b.ranks.count()
		in.unused += max(reserved-bytes, 0)
	} else {
		b.newHashTable()
		b.crew = nil
	}
	in.unused += 8 * b.rows
	return b.each((*tablePart).findGroups)
}

func (p *tablePart) addRanks(*exec.Task) error {
	p.ranks.add(p.integers, p.crew != nil)
	return nil
}

// findGroups stores the group of each row that has an integer key.
func (p *tablePart) findGroups(t *exec.Task) error {
	var found [exec.VectorRows]uint32
	row := 0
	for from := 0; from < len(p.integers); from += exec.VectorRows {
		t.MaybeYield()
		keys := p.integers[from:min(from+exec.VectorRows, len(p.integers))]
		if p.ranks != nil {
			p.ranks.ranks(keys, found[:])
		} else {
			normaliseIntegers(&p.vector, keys)
			p.number(found[:len(keys)])
		}
		for _, group := range found[:len(keys)] {
			for p.groupOf[row] == noGroup {
				row++
			}
			p.groupOf[row] = group
			row++
		}
	}
	return nil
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

// cluster moves the records of each group together, if the input can take the memory for a copy. A match then costs
// one cache miss, and not one for each record.
func (b *tableBuilder) cluster(in *joinInput) {
	typ := b.in.Type
	bytes := b.rows * int64(typ.Size)
	if b.starts == nil || !in.take(bytes) {
		return
	}
	defer in.give(bytes)
	recs := typ.Make(len(b.members))
	for i, row := range b.members {
		b.task.MaybeYield()
		typ.Copy(recs.At(i), b.recs.At(int(row)))
	}
	b.recs, b.members = recs, nil
}

// integerKeyer normalises integer keys of any type, after they have been widened. It needs no memory of its own.
var integerKeyer, _ = batch.RowKeyerOf(reflect.TypeFor[int64]()) //nolint:errcheck // integers have an order

func normaliseIntegers(v *batch.Vector, keys []int64) {
	integerKeyer.Normalise(v, unsafe.Pointer(&keys[0]), 8, len(keys))
}
