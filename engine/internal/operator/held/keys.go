package held

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/mergesort"
)

// longTail is the length from which it pays to leave out tails. Rows whose prefixes differ early need none.
const longTail = 24

// AddKeys computes the sort keys of the next n rows of the last batch, which are decoded in recs. It keeps their tails, and
// appends their prefixes. If the batch is from the task's source, a failure is blamed on its row.
func (r *Records) AddKeys(prefixes []uint64, recs layout.Values, n int, fromSource bool) []uint64 {
	b := r.last()
	if r.order.fixed != nil && fromSource {
		return r.addFixedKeys(prefixes, recs, n)
	}
	for i := range n {
		if r.task.Advance(); fromSource {
			r.task.SetRow(b.keys)
		}
		prefixes = append(prefixes, r.addKey(recs.At(i), b.keys))
	}
	return prefixes
}

func (r *Records) addFixedKeys(prefixes []uint64, recs layout.Values, n int) []uint64 {
	r.task.Advance()
	b, size := r.last(), r.order.fixed.size
	keys := r.order.fixed.encode(recs, b.keys, n)
	used := ^(^uint64(0) >> (8 * size))
	for i := range n {
		prefixes = append(prefixes, binary.BigEndian.Uint64(keys[i*fixedStride:])&used)
	}
	if width := size - mergesort.PrefixBytes; width > 0 {
		if b.tails == nil {
			b.tails, b.tailWidth = bufpool.Get(b.rows*width+8), width
		}
		tails := b.tails[b.keys*width:]
		for i := range n {
			for at := 0; at < width; at += 8 { // the next tail overwrites the surplus
				word := binary.LittleEndian.Uint64(keys[i*fixedStride+mergesort.PrefixBytes+at:])
				binary.LittleEndian.PutUint64(tails[i*width+at:], word)
			}
		}
	}
	b.keys += n
	return prefixes
}

// addKey computes the sort key of a row of the last batch. It keeps the key's tail, and returns its prefix.
func (r *Records) addKey(rec unsafe.Pointer, row int) (prefix uint64) {
	b, key := r.last(), r.order.Key(r.scratch, rec)
	if cap(key) > cap(r.scratch) && cap(key) <= exec.BatchBytes { // nothing counts it
		r.scratch = key[:0]
	}
	tail := max(len(key)-mergesort.PrefixBytes, 0)
	if b.omitted > 0 || row == 0 && tail >= longTail && b.decoder == nil && !r.tied {
		b.omitted += tail
	} else {
		b.addTail(row, key)
	}
	b.keys++
	return mergesort.Prefix(key)
}

// Tails returns the function that finds the tail of a row's key. It is nil if no key is longer than its prefix.
func (r *Records) Tails() func(at uint64) []byte {
	if !slices.ContainsFunc(r.batches, func(b heldBatch) bool { return b.hasTails() }) {
		return nil
	}
	return r.tail
}

func (r *Records) tail(at uint64) []byte {
	b := &r.batches[at>>32]
	if b.omitted > 0 {
		r.restoreTails(b)
	}
	return b.tail(uint32(at))
}

// restoreTails makes the tails that were left out. Later batches are likely to need theirs, too.
func (r *Records) restoreTails(b *heldBatch) {
	node := r.task.Node()
	for row := range b.keys {
		b.addTail(row, r.order.Key(r.scratch, r.typ.Values(b.decoded).At(row)))
	}
	b.omitted, r.tied = 0, true
	r.task.Enter(node)
}
