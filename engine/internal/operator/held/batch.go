package held

import (
	"cmp"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/mergesort"
)

// heldBatch is a batch with the tails of its rows' sort keys: what follows their prefixes.
type heldBatch struct {
	rows  int
	bytes int64 // without the tails

	// Either the batch is retained, or its records are decoded and only the bytes of their strings are left of it.
	rec     arrow.Record
	decoder *batch.RowDecoder
	decoded unsafe.Pointer // the first record
	pooled  []byte         // their memory, if that is from bufpool
	texts   [][]byte

	keys int // rows whose sort keys have been computed
	// tails has the tails of all rows one after another, and ends where each of them ends. Both are empty if no key is
	// longer than its prefix. Shorter keys still compare correctly by their padded prefixes, as no key is a prefix of
	// another one.
	tails []byte
	ends  []uint32
	// tailWidth replaces ends if it is not zero: all tails have that length.
	tailWidth int
	// omitted is the size of the tails if they are left out until one is needed. Their memory counts nevertheless.
	omitted int
}

// keepTexts keeps the buffers of a column that decoded strings point into.
func (b *heldBatch) keepTexts(column arrow.ArrayData) {
	switch column.DataType().ID() {
	case arrow.STRING, arrow.BINARY:
		b.keepText(column.Buffers()[2])
	case arrow.DICTIONARY:
		b.keepTexts(column.Dictionary())
	}
	for _, child := range column.Children() {
		b.keepTexts(child)
	}
}

func (b *heldBatch) keepText(text *memory.Buffer) {
	if text != nil {
		b.texts = append(b.texts, text.Bytes())
		b.bytes += int64(text.Len())
	}
}

func (b *heldBatch) hasTails() bool { return b.ends != nil || b.tailWidth > 0 || b.omitted > 0 }

// addTail adds the tail of a row's key, after those of the earlier rows.
func (b *heldBatch) addTail(row int, key []byte) {
	if len(key) <= mergesort.PrefixBytes && b.ends == nil {
		return
	}
	tail := key[min(mergesort.PrefixBytes, len(key)):]
	if b.ends == nil {
		b.ends = make([]uint32, row, b.rows)
		b.tails = make([]byte, 0, cmp.Or(b.omitted, min(b.rows*len(tail), int(b.bytes))))
	}
	b.tails = append(b.tails, tail...)
	b.ends = append(b.ends, uint32(len(b.tails)))
}

// tail returns the tail of a row's key.
func (b *heldBatch) tail(row uint32) []byte {
	if b.ends == nil {
		return b.tails[int(row)*b.tailWidth:][:b.tailWidth]
	}
	start := uint32(0)
	if row > 0 {
		start = b.ends[row-1]
	}
	return b.tails[start:b.ends[row]]
}

func (b *heldBatch) tailBytes() int64 {
	if b.ends == nil && b.omitted == 0 {
		return int64(cap(b.tails))
	}
	return int64(4*b.rows + cap(b.tails) + b.omitted)
}

func (b *heldBatch) release() {
	if b.rec != nil {
		b.rec.Release()
	}
	bufpool.Put(b.pooled)
	if b.tailWidth > 0 {
		bufpool.Put(b.tails)
	}
}
