package hashtable

import (
	"unsafe"

	"fletch/internal/base/data/batch"
)

// longKeys holds the bytes of long keys. It has no pointers into its chunks, so the garbage collector does not scan them.
//
// A slot refers to a long key by a mark in slot.hi. It consists of batch.LongTag, the number of the chunk, counted from 1, the offset in the
// chunk and the length. So a view of the key is made without a cache miss. For example, 20 bytes at byte 300 of the first chunk have the mark
//
//	bits   63-56  55-32  31-16  15-0
//	value  0xff   1      300    20
//
// The length is zero for a key that has a chunk of its own.
//
// All long keys arrive with the bare LongTag, which is no mark. So the words of a long key never match a slot, and its bytes
// are always compared: two long keys may have the same hash.
type longKeys struct {
	chunks [][]byte // a chunk never moves, so views of it stay valid
	free   int      // bytes at the end of the last one
}

const (
	chunkShift = 16
	firstChunk = 1 << 10
	maxChunk   = 1 << chunkShift // larger only for a single key
)

// add copies a key. It returns the key's mark, and how many bytes the chunks have grown by.
func (l *longKeys) add(key string) (mark uint64, bytes int64) {
	last := len(l.chunks) - 1
	need := len(key)
	if need > l.free {
		size := firstChunk
		if last >= 0 {
			size = min(2*len(l.chunks[last]), maxChunk)
		}
		l.free = max(size, need)
		l.chunks = append(l.chunks, make([]byte, l.free))
		last++
		bytes = int64(l.free)
	}
	chunk := l.chunks[last]
	offset := len(chunk) - l.free
	l.free -= copy(chunk[offset:], key)
	length := min(need, maxChunk) % maxChunk
	mark = batch.LongTag | uint64(last+1)<<(2*chunkShift) | uint64(offset)<<chunkShift | uint64(length)
	return mark, bytes
}

// at returns the key with this mark.
func (l *longKeys) at(mark uint64) string {
	chunk := l.chunks[mark&^batch.LongTag>>(2*chunkShift)-1]
	n := int(mark % maxChunk)
	if n == 0 {
		n = len(chunk)
	}
	return unsafe.String(&chunk[mark>>chunkShift%maxChunk], n)
}
