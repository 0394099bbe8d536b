package hashtable

import (
	"encoding/binary"
	"unsafe"

	"fletch/engine/batch"
)

// longKeys holds the bytes of long keys. It has no pointers into its chunks, so the garbage collector does not scan them.
//
// A slot refers to a long key by a mark in slot.hi. It consists of batch.LongTag, the number of the chunk, counted from 1, and the
// offset in the chunk. For example, the key at byte 300 of the first chunk has the mark
//
//	bits   63-56  55-16   15-0
//	value  0xff   1       300
//
// All long keys arrive with the bare LongTag, which is no mark. So the words of a long key never match a slot, and its bytes
// are always compared: two long keys may have the same hash.
type longKeys struct {
	chunks [][]byte // each key follows its length; a chunk never moves, so views of it stay valid
}

const (
	chunkShift = 16
	firstChunk = 1 << 10
	maxChunk   = 1 << chunkShift // larger only for a single key
)

// add copies a key. It returns the key's mark, and how many bytes the chunks have grown by.
func (l *longKeys) add(key string) (mark uint64, bytes int64) {
	last := len(l.chunks) - 1
	need := len(key) + binary.MaxVarintLen64
	if last < 0 || need > cap(l.chunks[last])-len(l.chunks[last]) {
		size := firstChunk
		if last >= 0 {
			size = min(2*cap(l.chunks[last]), maxChunk)
		}
		l.chunks = append(l.chunks, make([]byte, 0, max(size, need)))
		last++
		bytes = int64(cap(l.chunks[last]))
	}
	chunk := l.chunks[last]
	mark = batch.LongTag | uint64(last+1)<<chunkShift | uint64(len(chunk))
	chunk = binary.AppendUvarint(chunk, uint64(len(key)))
	l.chunks[last] = append(chunk, key...)
	return mark, bytes
}

// at returns the key with this mark.
func (l *longKeys) at(mark uint64) string { return keyIn(l.begin(mark)) }

// begin returns the rest of a chunk from the key with this mark on. It reads none of these bytes.
func (l *longKeys) begin(mark uint64) string {
	rest := l.chunks[mark&^batch.LongTag>>chunkShift-1][mark%maxChunk:]
	return unsafe.String(unsafe.SliceData(rest), len(rest))
}

// keyIn returns the key that the rest of a chunk begins with.
func keyIn(rest string) string {
	n, start := uint64(rest[0]), 1
	if n >= 0x80 {
		n, start = binary.Uvarint(unsafe.Slice(unsafe.StringData(rest), len(rest)))
	}
	return rest[start:][:n]
}
