package sorting

import (
	"cmp"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/layout"
)

// heldBatch is a batch of a sorter, with the tails of its rows' keys: what follows their prefixes.
type heldBatch struct {
	rec     arrow.Record
	decoder *batch.RowDecoder
	taken   int64 // from the task's share
	// values are the records, if they are small. Decoding them in sorted order would miss the processor's cache several times for each field.
	// The garbage collector does not scan them: their strings are views of rec.
	values layout.Values
	// tails has the tails of all rows one after another, and ends where each of them ends. Both are empty if no key is longer
	// than its prefix. Shorter keys still compare correctly by their padded prefixes, as no key is a prefix of another one.
	tails []byte
	ends  []uint32
	// omitted is the size of the tails if they are left out until one is needed. Their memory is taken nevertheless.
	omitted int
}

// addTail adds the tail of a row's key, after those of the earlier rows.
func (b *heldBatch) addTail(row int, key []byte) {
	if len(key) <= mergesort.PrefixBytes && b.ends == nil {
		return
	}
	tail := key[min(mergesort.PrefixBytes, len(key)):]
	if b.ends == nil {
		n := b.decoder.Len()
		b.ends, b.tails = make([]uint32, row, n), make([]byte, 0, cmp.Or(b.omitted, min(n*len(tail), int(batch.SizeOf(b.rec)))))
	}
	b.tails = append(b.tails, tail...)
	b.ends = append(b.ends, uint32(len(b.tails)))
}

// tail returns the tail of a row's key.
func (b *heldBatch) tail(row uint32) []byte {
	if b.ends == nil {
		return nil
	}
	start := uint32(0)
	if row > 0 {
		start = b.ends[row-1]
	}
	return b.tails[start:b.ends[row]]
}

// bytes returns the memory of the batch and of sorting it, without its rows in pending.
func (b *heldBatch) bytes() int64 {
	perRow := mergesort.RowBytes + int(b.values.Stride)
	if b.ends != nil || b.omitted > 0 {
		perRow += 4
	}
	return batch.SizeOf(b.rec) + int64(b.decoder.Len()*perRow+cap(b.tails)+b.omitted)
}
