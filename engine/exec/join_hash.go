package exec

import (
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
)

// joinByHash joins the build side, which it holds in memory, with the probe side. The memory has been taken. If the build side is
// only a chunk of its input, it can't tell whether a probe record has a match, and passes on none of these by itself. It returns false
// if no more results are wanted.
func joinByHash[K, B, P any](t *Task, keyer *batch.Keyer[K], build *joinInput, probe Source,
	buildCodec *batch.Codec[batch.KV[K, B]], probeCodec *batch.Codec[batch.KV[K, P]], out joinOutputs[K, B, P], chunk bool,
) (more bool, err error) {
	if chunk {
		out.probeMatched, out.probeAlone = nil, nil
	}
	h, err := newHashJoin(t, keyer, build, buildCodec, out, build.take)
	defer h.build.release()
	if err != nil {
		return false, err
	}
	t.row, more = -1, true
	err = vectors(t, probe, probeCodec, func(rows []batch.KV[K, P], _ int) bool {
		more = h.probe(rows)
		// A chunk nearly always has one key. Without pairs, its first match settles it.
		settled := chunk && out.pair == nil && len(h.matched) == 1 && h.matched[0]
		return more && !settled
	})
	return err == nil && more && h.finish(), err
}

// newHashJoin makes the table of the build side. The result is not nil even if there is an error. The join calls spare for memory that is
// optional. It keeps what spare grants as long as the table exists.
func newHashJoin[K, B, P any](
	t *Task, keyer *batch.Keyer[K], build *joinInput, codec *batch.Codec[batch.KV[K, B]], out joinOutputs[K, B, P],
	spare func(bytes int64) (granted bool),
) (*hashJoin[K, B, P], error) {
	h := &hashJoin[K, B, P]{task: t, keyer: keyer, exact: keyer.Exact(), views: batch.Listed[B]() == nil, out: out, spare: spare}
	slots := hashtable.SlotsFor(build.rows + vectorRows) // a table needs room for a whole vector, even if no key is new
	h.build = newGroupTable(t, codec, keyer, hashtable.New[uint32](nil, slots, hashtable.Aggregating))
	h.build.group = make([]uint32, 0, build.rows)
	if err := h.build.collect(build, func([]batch.KV[K, B]) {}); err != nil {
		return h, err
	}
	h.build.index()
	if out.buildMatched != nil || out.buildAlone != nil {
		h.matched = make([]bool, h.build.table.Len())
	}
	return h, nil
}

// hashJoin joins records that stream with a table of the other input.
type hashJoin[K, B, P any] struct {
	task    *Task
	keyer   *batch.Keyer[K]
	exact   bool // equal keys are identical
	views   bool // a value of build takes no memory beyond its size, as what it points to is in its batch
	out     joinOutputs[K, B, P]
	build   *groupTable[K, B]
	matched []bool // by group of build; nil if no output depends on it

	index   *directIndex // takes the place of build.table if it is there
	single  []B          // the value of each group, if every group has one row, and all values are decoded
	spare   func(bytes int64) (granted bool)
	values  []B    // of build.rows, if values are kept after they were decoded
	decoded []bool // by group of build: its values are in values; nil if all values are
	pairs   int    // in groups of several rows, since memory for values was last asked for

	// Of the current vector:
	vector   batch.Vector
	integers []uint64 // the keys for index
	at       [vectorRows]uint32
	found    [vectorRows]bool
	groups   [vectorRows]uint32  // of build, if found
	rows     [vectorRows][]rowID // of these groups
	first    [vectorRows]rowID   // of each of rows
	kv       batch.KV[K, B]
	shown    K // the key of a pair if it is not that of the record
}

// probe joins a vector of records. It returns false if no more are wanted.
func (h *hashJoin[K, B, P]) probe(rows []batch.KV[K, P]) bool {
	if h.index != nil {
		h.integers = h.index.find(h.integers, unsafe.Pointer(&rows[0].Key), unsafe.Sizeof(rows[0]), h.groups[:], h.found[:len(rows)])
	} else {
		h.keyer.Normalise(&h.vector, &rows[0].Key, unsafe.Sizeof(rows[0]), len(rows))
		h.build.table.Find(&h.vector, h.at[:], h.found[:])
		h.build.groupsAt(h.at[:], h.found[:len(rows)], h.groups[:])
	}
	h.load(len(rows))
	for i := range rows {
		h.task.advance()
		kv := &rows[i]
		if !h.found[i] {
			if h.out.probeAlone != nil && !h.out.probeAlone(kv.Key, kv.Value) {
				return false
			}
			continue
		}
		if !h.match(kv, i) {
			return false
		}
	}
	return true
}

// load loads what the first n records of the vector match: the rows of their groups, and the value of each first row, which goes to
// build.read. All of that is scattered over memory, and each step tells where the next one reads. So each step has
// its own loop, in which the cache misses of the vector overlap.
func (h *hashJoin[K, B, P]) load(n int) {
	found, b := h.found[:n], h.build
	if h.matched != nil {
		for i, ok := range found {
			if ok {
				h.matched[h.groups[i]] = true
			}
		}
	}
	if h.out.pair == nil {
		return
	}
	if h.single != nil {
		for i, ok := range found {
			if ok {
				b.read[i].Value = h.single[h.groups[i]]
			}
		}
		return
	}
	for i, ok := range found {
		if ok {
			h.rows[i] = b.rowsOf(h.groups[i])
		}
	}
	if !h.views || h.hasAllValues() {
		return
	}
	for i, ok := range found {
		if ok {
			h.first[i] = h.rows[i][0]
		}
	}
	for i, ok := range found {
		if ok {
			b.value(h.first[i], &b.read[i])
		}
	}
}

// hasAllValues reports whether values has the values of all groups.
func (h *hashJoin[K, B, P]) hasAllValues() bool { return h.values != nil && h.decoded == nil }

// match joins record i of the vector with its group.
func (h *hashJoin[K, B, P]) match(kv *batch.KV[K, P], i int) bool {
	if h.out.probeMatched != nil && !h.out.probeMatched(kv.Key, kv.Value) {
		return false
	}
	if h.out.pair == nil {
		return true
	}
	key := &kv.Key
	if !h.exact { // equal keys may differ, such as 0 and -0, and the result must not depend on which input is in memory
		h.shown = h.keyer.Decode(h.build.table.Key(h.at[i]))
		key = &h.shown
	}
	if h.single != nil {
		return h.out.pair(key, &kv.Value, &h.build.read[i].Value)
	}
	if n := len(h.rows[i]); h.hasAllValues() || n > 1 && h.keepsValues(n) {
		return h.pairAll(key, &kv.Value, h.valuesOf(h.groups[i]))
	}
	for n, id := range h.rows[i] {
		h.task.maybeYield()
		with := &h.build.read[i]
		if n > 0 || !h.views {
			with = &h.kv
			h.build.value(id, with)
		}
		if !h.out.pair(key, &kv.Value, &with.Value) {
			return false
		}
	}
	return true
}

// pairAll joins a record with the values of its key.
func (h *hashJoin[K, B, P]) pairAll(key *K, v *P, values []B) bool {
	for i := range values {
		h.task.maybeYield()
		if !h.out.pair(key, v, &values[i]) {
			return false
		}
	}
	return true
}

// keepsValues reports whether values are kept after they were decoded. It is called before the n values of a group are needed. Most
// joins decode few values twice, so they are kept only after more values were decoded than the input has, and if there is memory.
func (h *hashJoin[K, B, P]) keepsValues(n int) bool {
	if !h.views {
		return false
	}
	if h.values != nil {
		return true
	}
	rows := len(h.build.rows)
	if h.pairs += n; h.pairs <= rows {
		return false
	}
	h.pairs = 0
	if !h.spare(int64(rows)*int64(unsafe.Sizeof(*new(B))) + int64(h.build.table.Len())) {
		return false
	}
	h.values, h.decoded = make([]B, rows), make([]bool, h.build.table.Len())
	return true
}

// valuesOf returns the values of a group. It decodes them in the first call.
func (h *hashJoin[K, B, P]) valuesOf(group uint32) []B {
	b := h.build
	start, end := b.starts[group], b.starts[group+1]
	values := h.values[start:end]
	if h.decoded != nil && !h.decoded[group] {
		for i, id := range b.rows[start:end] {
			h.task.maybeYield()
			b.value(id, &h.kv)
			values[i] = h.kv.Value
		}
		h.decoded[group] = true
	}
	return values
}

// finish passes on the records in memory by whether they have matched. It returns false if no more are wanted.
func (h *hashJoin[K, B, P]) finish() bool {
	if h.matched == nil {
		return true
	}
	b, row := h.build, make([]batch.KV[K, B], 1)
	for place := range uint32(b.table.Slots()) {
		if !b.table.Has(place) {
			continue
		}
		group := *b.table.Acc(place)
		out := h.out.buildAlone
		if h.matched[group] {
			out = h.out.buildMatched
		}
		if out == nil {
			continue
		}
		for _, id := range b.rowsOf(group) {
			h.task.advance()
			clear(row)
			b.decoders[id.record].Read(row, int(id.row))
			if !out(row[0].Key, row[0].Value) {
				return false
			}
		}
	}
	return true
}
