package exec

import (
	"reflect"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// lookupTable is the table of a whole side input. Several attempts read it at a time, so nothing may change it.
type lookupTable[K, B any] struct {
	groups *groupTable[K, B]
	index  *directIndex // takes the place of groups.table if it is there
	single []B          // the value of each group, if every key has one record
	values []B          // otherwise: of groups.rows
	// Neither is there if a value has lists. A function may change its list, so each pair gets a list of its own.
}

// makeLookupTable makes the table of an input that is in memory. It returns nil if there is no memory for it.
func makeLookupTable[K, B any](t *Task, keyer *batch.Keyer[K], in *joinInput, codec *batch.Codec[batch.KV[K, B]]) (any, error) {
	const groupBytes = 4 + 8 // of a row in rowGroups.group and in integers
	slots := hashtable.SlotsFor(in.rows + vectorRows)
	if !in.take(int64(slots)*slotBytes + in.rows*(groupBytes+int64(unsafe.Sizeof(*new(B)))) + in.bytes) { // long keys are copied
		return nil, nil
	}
	g := newGroupTable(t, codec, keyer, hashtable.New[uint32](nil, slots, hashtable.Aggregating))
	g.group = make([]uint32, 0, in.rows)
	kind, views := integerKindOf(reflect.TypeFor[K]()), batch.Listed[B]() == nil
	if !keyer.Exact() { // an integer with a codec
		kind = integerKind{}
	}
	var integers []uint64 // the keys of all rows, if they are integers
	if kind.bytes > 0 {
		integers = make([]uint64, 0, in.rows)
	}
	var values []B // of all rows, in their order
	if views {
		values = make([]B, 0, in.rows)
	}
	if err := g.collect(in, func(rows []batch.KV[K, B]) {
		if kind.bytes > 0 {
			integers = kind.appendTo(integers, unsafe.Pointer(&rows[0].Key), unsafe.Sizeof(rows[0]), len(rows))
		}
		for i := range rows {
			if views {
				values = append(values, rows[i].Value)
			}
		}
	}); err != nil {
		return nil, err
	}
	table := &lookupTable[K, B]{groups: g}
	if most := directBytes(len(integers)); in.take(most) {
		table.index = newDirectIndex(kind, integers, g.group)
		in.give(most - table.index.bytes())
	}
	if !table.arrange(in, values) {
		return nil, nil
	}
	if table.index != nil {
		g.table.Release()
		in.give(int64(slots) * slotBytes)
	}
	// The table outlasts the attempt that makes it.
	g.task, g.keyer = nil, nil
	clear(g.read[:])
	return table, nil
}

// arrange brings the values of all rows into the order of their groups. It has no values if these have lists. It returns false if there is
// no memory for that.
func (l *lookupTable[K, B]) arrange(in *joinInput, values []B) (granted bool) {
	g := l.groups
	if values != nil && g.table.Len() == len(values) {
		l.single = values
		g.drop()
		return true
	}
	const rowBytes = 8 + 8 + 4 // in rowGroups.starts, rows and numbers
	if !in.take(in.rows * (rowBytes + int64(unsafe.Sizeof(*new(B))))) {
		return false
	}
	g.index()
	if values == nil {
		return true
	}
	l.values = make([]B, len(values))
	for i, row := range g.numbers() {
		l.values[i] = values[row]
	}
	g.drop()
	return true
}

// newLookup returns a task's own join with a table that it shares with others.
func newLookup[K, B, P any](t *Task, keyer *batch.Keyer[K], table *lookupTable[K, B], out joinOutputs[K, B, P]) (*hashJoin[K, B, P], error) {
	keys := *table.groups.table // a search writes to fields of the table itself
	g := newGroupTable(t, table.groups.codec, keyer, &keys)
	g.records, g.starts, g.rows = table.groups.records, table.groups.starts, table.groups.rows
	for _, rec := range g.records {
		d := g.codec.NewDecoder()
		if err := d.Reset(rec); err != nil {
			return nil, err
		}
		g.decoders = append(g.decoders, d)
	}
	return &hashJoin[K, B, P]{
		task: t, keyer: keyer, exact: keyer.Exact(), views: batch.Listed[B]() == nil, out: out, build: g,
		index: table.index, single: table.single, values: table.values,
		spare: func(int64) bool { return false },
	}, nil
}
