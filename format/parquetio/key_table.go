package parquetio

import (
	"math/bits"

	"fletch/format/internal/flat"
)

// keyTable numbers distinct keys in the order in which they come. It is a hash table with open addressing.
type keyTable struct {
	keys   []uint64 // by their number
	slots  []uint32 // the number of a key and one, or zero; a power of two of them
	factor uint64   // of the hash function; odd
}

// goldenRatio is the factor that spreads neighbouring integers most evenly, so that they hardly ever collide.
const goldenRatio = 0x9e3779b97f4a7c15

// number stores the numbers of some keys.
func (t *keyTable) number(numbers []uint32, keys []uint64) {
	for {
		done := t.fill(numbers, keys)
		if done == len(keys) {
			return
		}
		numbers, keys = numbers[done:], keys[done:]
		t.reserve(2 * len(t.keys))
	}
}

// fill numbers keys until the table is full, and returns how many.
func (t *keyTable) fill(numbers []uint32, keys []uint64) int {
	slots, known, factor := t.slots, t.keys, t.factor
	if len(slots) == 0 {
		return 0
	}
	shift, numbers := bits.LeadingZeros64(uint64(len(slots)-1))&63, numbers[:len(keys)]
	for i, key := range keys {
		at := key * factor >> shift
		for slots[at] != 0 && known[slots[at]-1] != key {
			at = (at + 1) & uint64(len(slots)-1)
		}
		if slots[at] == 0 {
			if len(known) == cap(known) {
				t.keys = known
				return i
			}
			known = known[:len(known)+1]
			known[len(known)-1], slots[at] = key, uint32(len(known))
		}
		numbers[i] = slots[at] - 1
	}
	t.keys = known
	return len(keys)
}

// reserve makes room for n keys. A collision costs a mispredicted branch, so a table is sparse while it is small.
func (t *keyTable) reserve(n int) {
	const minKeys, fewKeys = 16, 1 << 13
	n = 1 << bits.Len(uint(max(n, minKeys)-1))
	old, numbers := *t, borrowRows(len(t.keys))
	t.keys = flat.View[uint64](borrow(8 * n))[:0:n]
	t.slots = borrowRows(max(2*n, 4*min(n, fewKeys)))
	clear(t.slots)
	t.fill(numbers, old.keys)
	recycleRows(numbers)
	old.recycle()
}

// size returns the memory of the table.
func (t *keyTable) size() int { return 8*len(t.keys) + 4*len(t.slots) }

func (t *keyTable) recycle() {
	recycle(flat.Bytes(t.keys))
	recycleRows(t.slots)
	t.keys, t.slots = nil, nil
}
