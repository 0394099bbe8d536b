package join

import (
	"math"
	"math/bits"
	"sync/atomic"

	"fletch/engine/exec"
)

// rankIndex finds the groups of integer keys without hashing. Such keys are often a good part of all numbers between the lowest and the
// highest one. So a bitmap of these numbers is smaller than a hash table, and keys that come in order are read in order. The group of a key
// is its rank: the number of smaller keys (Jacobson: Space-efficient Static Trees and Graphs, 1989).
type rankIndex struct {
	lowest uint64
	// words has a word for 32 numbers. Its low half has a bit for each of them, and its high half is the rank of the first one. The last word
	// is empty, and stands for all numbers outside the range.
	words []uint64
}

// spareRankBytes is the size up to which an index may be larger than the hash table that it replaces. It stays in the processor's caches.
const spareRankBytes = 4 << 20

// rankBytesOf returns the memory of the index of a range.
func rankBytesOf(lowest, highest int64) int64 {
	return int64(min((uint64(highest)-uint64(lowest))/32, math.MaxInt64/16)+2) * 8
}

// newRankIndex returns an empty index of a range. Call add for all keys, and then count.
func newRankIndex(lowest, highest int64) *rankIndex {
	return &rankIndex{lowest: uint64(lowest), words: make([]uint64, rankBytesOf(lowest, highest)/8)}
}

// add adds keys. Concurrently says that other goroutines do so too.
func (x *rankIndex) add(keys []int64, concurrently bool) {
	for _, k := range keys {
		if at := uint64(k) - x.lowest; concurrently {
			atomic.OrUint64(&x.words[at/32], 1<<(at%32))
		} else {
			x.words[at/32] |= 1 << (at % 32)
		}
	}
}

// count computes the ranks, and returns the number of different keys.
func (x *rankIndex) count() (groups int) {
	for i, w := range x.words {
		x.words[i] = uint64(groups)<<32 | w
		groups += bits.OnesCount64(w)
	}
	return groups
}

// ranks stores the ranks of keys that are in the index.
func (x *rankIndex) ranks(keys []int64, ranks []uint32) {
	for i, k := range keys {
		at := uint64(k) - x.lowest
		w := x.words[at/32]
		ranks[i] = uint32(w>>32) + uint32(bits.OnesCount32(uint32(w)&(1<<(at%32)-1)))
	}
}

// find stores the numbers of the keys that are in the index, and moves these keys to the beginning. It returns how many there are.
//
//go:noinline
func (x *rankIndex) find(keys []int64, numbers []int32) (n int) {
	words, lowest := x.words, x.lowest
	numbers, all := numbers[:len(keys)], int32(1)
	for i, k := range keys { // no address depends on an earlier load, so the cache misses overlap
		at := uint64(k) - lowest
		has := int32(words[min(at/32, uint64(len(words)-1))] >> (at % 32) & 1)
		numbers[i], all = has, all&has
	}
	if all == 1 {
		return len(exec.Numbers(numbers))
	}
	for i, has := range numbers {
		keys[n], numbers[n] = keys[i], int32(i)
		n += int(has) // a branch would be unpredictable
	}
	return n
}
