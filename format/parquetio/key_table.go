package parquetio

import (
	"math/bits"

	"fletch/internal/base/data/bufpool"
)

// keyTable numbers distinct keys in the order in which they come. It is a hash table with open addressing.
type keyTable struct {
	keys   []uint64 // by their number
	slots  []uint32 // the number of a key and one, or zero; a power of two of them
	factor uint64   // of the hash function; odd
	shift  int
}

// goldenRatio is the factor that spreads neighbouring integers most evenly, so that they hardly ever collide.
const goldenRatio = 0x9e3779b97f4a7c15

// keysAtOnce keeps keys and their values in the processor's first cache.
const keysAtOnce = 256

// number stores the numbers of up to keysAtOnce keys.
func (t *keyTable) number(numbers []uint32, keys []uint64) {
	if len(t.keys) == 0 {
		t.reserve(1)
		t.add(keys[0])
	}
	// The first pass looks only at each key's first slot. It has no branches, so its cache misses overlap.
	var others [keysAtOnce]uint8
	slots, known, numbers, n := t.slots, t.keys, numbers[:len(keys)], 0
	for i, key := range keys {
		numbers[i] = max(slots[t.home(key)], 1) - 1
	}
	for i, key := range keys {
		others[uint8(n)], n = uint8(i), n+one(known[numbers[i]] != key)
	}
	for _, i := range others[:n] {
		numbers[i] = t.add(keys[i])
	}
}

// home returns the first slot for a key.
func (t *keyTable) home(key uint64) int { return int(key * t.factor >> (t.shift & 63)) }

// add returns the number of a key, which may be new. The table must have slots. It grows only for a new key, so that
// its size does not depend on which keys collide.
func (t *keyTable) add(key uint64) uint32 {
	at := t.home(key)
	for ; t.slots[at] != 0; at = (at + 1) & (len(t.slots) - 1) {
		if t.keys[t.slots[at]-1] == key {
			return t.slots[at] - 1
		}
	}
	if len(t.keys) == cap(t.keys) {
		t.reserve(2 * len(t.keys))
		return t.add(key)
	}
	t.keys = append(t.keys, key)
	t.slots[at] = uint32(len(t.keys))
	return t.slots[at] - 1
}

// reserve makes room for n keys. A collision costs a mispredicted branch, so a table is sparse while it is small.
func (t *keyTable) reserve(n int) {
	const minKeys, fewKeys = 16, 1 << 14
	n = 1 << bits.Len(uint(max(n, minKeys)-1))
	keys := append(bufpool.GetSlice[uint64](n)[:0:n], t.keys...)
	slots := bufpool.GetSlice[uint32](max(2*n, 4*min(n, fewKeys)))
	clear(slots)
	t.recycle()
	t.keys, t.slots, t.shift = keys, slots, bits.LeadingZeros64(uint64(len(slots)-1))
	for i, key := range keys {
		at := t.home(key)
		for slots[at] != 0 {
			at = (at + 1) & (len(slots) - 1)
		}
		slots[at] = uint32(i + 1)
	}
}

// size returns the memory of the table.
func (t *keyTable) size() int { return 8*len(t.keys) + 4*len(t.slots) }

func (t *keyTable) recycle() {
	bufpool.PutSlice(t.keys)
	bufpool.PutSlice(t.slots)
	t.keys, t.slots = nil, nil
}
