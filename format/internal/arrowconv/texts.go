package arrowconv

import (
	"iter"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/zerocopy"
)

// bytesOf returns the function that reads a column of strings or of bytes.
func bytesOf(a arrow.Array) func(int) string {
	if a, ok := a.(interface{ Value(i int) []byte }); ok {
		return func(i int) string { return zerocopy.String(a.Value(i)) }
	}
	return a.(interface{ Value(i int) string }).Value
}

// texts gives strings or bytes of any layout offsets of 32 bits. Absent values become empty.
func (c *converter) texts(a arrow.Array, absent func(int) bool) []*memory.Buffer {
	get, size := decoded(a, bytesOf), 0
	offsets, buffer := makeBuffer[int32](c, a.Len()+1)
	for i := range a.Len() {
		if !absent(i) {
			size += len(get(i))
		}
		offsets[i+1] = int32(size)
	}
	checkTextBytes(size)
	if int64(size) >= c.leastShared && isAdjacent(a, offsets) {
		return []*memory.Buffer{buffer, memory.NewBufferBytes(a.(array.BinaryLike).ValueBytes())}
	}
	data, copied := makeBuffer[byte](c, size)
	for i := range a.Len() {
		if !absent(i) {
			copy(data[offsets[i]:], get(i))
		}
	}
	return []*memory.Buffer{buffer, copied}
}

// leastSharedBytes returns the size from which the strings of a column are not copied. A string keeps all that was read
// with it in memory, and operators count only what the records have. So the strings must be most of all columns, and
// much more than the gaps between them.
func leastSharedBytes(columns []arrow.Array) int64 {
	const largeBytes = 256 << 10
	var all int64
	for _, a := range columns {
		if a != nil {
			all += batch.SizeOfArray(a.Data())
		}
	}
	return max(all-all/4, largeBytes)
}

// isAdjacent reports whether the bytes of a column are already where the offsets say. A null may have bytes, too.
func isAdjacent(a arrow.Array, offsets []int32) bool {
	plain, ok := a.(array.BinaryLike)
	for i := 0; ok && i < a.Len(); i++ {
		ok = plain.ValueLen(i) == int(offsets[i+1]-offsets[i])
	}
	return ok
}

func checkTextBytes(size int) {
	if size > math.MaxInt32 {
		panic("the strings of a batch have more than 2 GiB")
	}
}

// convertedTexts is texts for the strings that a conversion makes of n rows. It converts them twice, so that their memory is counted first.
func (c *converter) convertedTexts(n int, chunks iter.Seq2[[]int, *flat.Values]) []*memory.Buffer {
	size := 0
	for _, chunk := range chunks {
		size += len(chunk.Bytes)
	}
	checkTextBytes(size)
	offsets, buffer := makeBuffer[int32](c, n+1)
	data, converted := makeBuffer[byte](c, size)
	at := 0
	for rows, chunk := range chunks {
		for i, row := range rows {
			at += copy(data[at:], chunk.String(i))
			offsets[row+1] = int32(at)
		}
	}
	for i := range n { // absent values are empty
		offsets[i+1] = max(offsets[i+1], offsets[i])
	}
	return []*memory.Buffer{buffer, converted}
}
