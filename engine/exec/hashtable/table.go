// Package hashtable has the hash table of all keyed operators. It maps keys to accumulators. The keys are normalised: package
// batch encodes them as bytes. A table takes its memory from a share of package budget. It can be sorted in place,
// so that an operator can spill it. When to do that, and what becomes of the records, is up to package exec. This package is not an API.
package hashtable

import (
	"math/bits"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/budget"
)

// Table holds one accumulator of type A per key. It uses open addressing with linear probing: the search for a key begins
// at a slot that follows from its hash, and goes on to the next slot until it finds the key or an empty slot.
//
// For example, a table with the counts of four words may look like this. The searches for "bee" and "cat" both begin at slot
// 2, and "bee" came first:
//
//	slot   0  1  2      3      4  5      6  7
//	key    -  -  "bee"  "cat"  -  "ant"  -  "incomprehensibilities"
//	count  -  -  3      1      -  7      -  2
//
// Words of up to 15 bytes are in the slot itself, next to the accumulator, so a search usually touches one cache line. The
// slot of the longest word has its hash and says where its bytes are: see longKeys.
//
// The place where a search begins is given by the high bits of the key's rank, which is the hash times a factor. So the keys are
// almost in the order of their ranks: see Sort. The factor differs between the uses of tables. Without that, keys that arrive in
// the order of another table would fill this one from its beginning, and searches would get longer and longer. That
// still happens if a job reads its own unordered output. A table that notices it changes its factor.
//
// The memory of slots and long keys is taken from a share. The table does not see what accumulators point to: see Hold.
type Table[A any] struct {
	slots  []slot[A] // a power of two; nil after Release
	factor uint64    // of a hash, for its place; it is use unless keys have clustered
	shift  uint      // by which that product becomes a place
	use    Use
	used   int
	long   longKeys
	share  *budget.Share // nil if the owner has taken the memory
	taken  int64         // from share
	ready  bool          // Grow has made room for the next call of Reserve

	probes    int64 // see Probes
	clustered bool  // a search has passed more than maxProbes slots
}

// slot is empty if hi is zero, which it is for no key. The other values of lo and hi are those of batch.Words, but for the
// hi of a long key.
type slot[A any] struct {
	lo, hi uint64
	acc    A
}

// MinSlots is the size of the smallest table. A vector of keys fits into it. Its memory is taken even if the share refuses.
const MinSlots = 1 << 10

// Use is what a table is for: the factor of its ranks, which is odd. Tables that feed one another need different uses.
type Use uint64

// The factors are fractions of the golden ratio and of the square root of 3.
const (
	Combining   Use = 0x9e3779b97f4a7c15 // before the shuffle
	Aggregating Use = 0xbb67ae8584caa73b // after it
)

// Of returns the use of the tables of one operator after the shuffle.
func Of(node int) Use { return Use(mix(uint64(node) + 1)) }

// mix returns an odd number that seems unrelated to x.
func mix(x uint64) uint64 {
	x *= uint64(Aggregating)
	x = (x ^ x>>31) * uint64(Combining)
	return (x ^ x>>29) | 1
}

// Rank returns the place of a hash in the order of Table.Sort.
func (u Use) Rank(hash uint64) uint64 { return hash * uint64(u) }

// New returns an empty table. It has the given number of slots, a power of two, or fewer if the share does not grant them.
// A table without a share always has that many, and must not be given more keys than fit: see SlotsFor.
func New[A any](share *budget.Share, slots int, use Use) *Table[A] {
	t := &Table[A]{factor: uint64(use), use: use, share: share}
	t.resize(t.allocate(slots))
	return t
}

// SlotsFor returns the number of slots that a table needs for the given number of keys.
func SlotsFor(keys int64) int {
	slots := MinSlots
	for int64(capacity(slots)) < keys {
		slots *= 2
	}
	return slots
}

// capacity is how many keys a table accepts. A quarter of the slots stays empty, which keeps searches short.
func capacity(slots int) int { return slots - slots/4 }

// allocate takes the memory of n slots, or of n/2 and so on, and returns their number.
func (t *Table[A]) allocate(n int) int {
	for ; n > MinSlots; n /= 2 {
		if t.take(t.slotBytes(n)) {
			return n
		}
	}
	t.must(t.slotBytes(MinSlots))
	return MinSlots
}

func (t *Table[A]) slotBytes(n int) int64 { return int64(n) * int64(unsafe.Sizeof(slot[A]{})) }

func (t *Table[A]) take(bytes int64) bool {
	if t.share == nil {
		return true
	}
	if !t.share.Take(bytes) {
		return false
	}
	t.taken += bytes
	return true
}

func (t *Table[A]) must(bytes int64) {
	if t.share != nil {
		t.share.Must(bytes)
		t.taken += bytes
	}
}

func (t *Table[A]) give(bytes int64) {
	if t.share != nil {
		t.share.Give(bytes)
		t.taken -= bytes
	}
}

func (t *Table[A]) resize(n int) {
	t.setSlots(make([]slot[A], n))
	preferHugePages(t.slots)
}

func (t *Table[A]) setSlots(slots []slot[A]) {
	t.slots, t.shift = slots, uint(64-bits.TrailingZeros(uint(len(slots))))
}

// Len returns the number of keys.
func (t *Table[A]) Len() int { return t.used }

// Slots returns the number of slots; zero after Release. Places are below it.
func (t *Table[A]) Slots() int { return len(t.slots) }

// SlotBytes returns the distance from one accumulator to the next in memory.
func (t *Table[A]) SlotBytes() uintptr { return unsafe.Sizeof(slot[A]{}) }

// Bytes returns what the table has taken from its share.
func (t *Table[A]) Bytes() int64 { return t.taken }

// Hold adds bytes that accumulators point to. They exist already, so the share cannot refuse them. If they overdraw it, it
// refuses the next Reserve. Clear and Release give them back.
func (t *Table[A]) Hold(bytes int64) { t.must(bytes) }

// Reserve makes room for keys, all of which may be new. It returns false and changes nothing if the share does not grant the
// memory, or is overdrawn and the table holds something that it could release.
func (t *Table[A]) Reserve(keys *batch.Vector) bool {
	switch {
	case t.ready:
		t.ready = false
		return true
	case t.used > 0 || keys.LongBytes > 0:
		if !t.take(keys.LongBytes) {
			return false
		}
		t.give(keys.LongBytes) // longKeys takes it in larger pieces
	}
	for !t.fits(len(keys.Words)) {
		n := 2 * len(t.slots)
		if !t.take(t.slotBytes(n)) {
			return false
		}
		t.rehash(n)
	}
	return true
}

// Missing returns how many bytes the share has to grant before Reserve returns true.
func (t *Table[A]) Missing(keys *batch.Vector) int64 {
	if n := t.slotsWith(len(keys.Words)); n > len(t.slots) {
		return keys.LongBytes + t.slotBytes(n)
	}
	return keys.LongBytes
}

// Grow makes room for keys after the caller has taken the bytes of Missing from the share, which now belong to the table. The
// next call of Reserve returns true.
func (t *Table[A]) Grow(keys *batch.Vector) {
	t.taken += t.Missing(keys)
	t.give(keys.LongBytes) // as in Reserve
	if n := t.slotsWith(len(keys.Words)); n > len(t.slots) {
		t.rehash(n)
	}
	t.ready = true
}

// fits reports whether n more keys fit into the slots.
func (t *Table[A]) fits(n int) bool { return t.used+n <= capacity(len(t.slots)) }

// slotsWith returns how many slots the table needs for n more keys.
func (t *Table[A]) slotsWith(n int) int {
	slots := len(t.slots)
	for t.used+n > capacity(slots) {
		slots *= 2
	}
	return slots
}

// rehash moves the keys to n new slots, whose memory has been taken, and gives back that of the old ones.
func (t *Table[A]) rehash(n int) {
	old := t.slots
	defer t.give(t.slotBytes(len(old)))
	t.resize(n)
	t.place(old)
}

// place adds the keys of slots that are not the table's own.
func (t *Table[A]) place(old []slot[A]) {
	mask := uint64(len(t.slots) - 1)
	for k := range old {
		if old[k].hi == 0 {
			continue
		}
		i := t.begin(old[k].hash())
		for t.slots[i].hi != 0 {
			i = (i + 1) & mask
		}
		t.slots[i] = old[k]
	}
}

// Has reports whether there is a key at a place.
func (t *Table[A]) Has(place uint32) bool { return t.slots[place].hi != 0 }

// Acc returns the accumulator at a place. It is valid until the next Reserve, Locate, Sort or Clear.
func (t *Table[A]) Acc(place uint32) *A { return &t.slots[place].acc }

// Key returns the normalised key at a place. It is a view of the table, which must not change while the key is in use.
func (t *Table[A]) Key(place uint32) string { return t.slots[place].key(&t.long) }

// Hash returns the hash of the key at a place.
func (t *Table[A]) Hash(place uint32) uint64 { return t.slots[place].hash() }

// key returns a view of the slot, or of the bytes of a long key.
func (s *slot[A]) key(long *longKeys) string {
	if s.hi >= batch.LongTag {
		return long.at(s.hi)
	}
	return unsafe.String((*byte)(unsafe.Pointer(&s.lo)), int(s.hi>>56)-1)
}

// hash returns the hash of the slot's key. It is wrong for a long key after the slots have been sorted by key.
func (s *slot[A]) hash() uint64 { return batch.HashOf(s.lo, s.hi) }

// Clear removes all keys. The table keeps as many of its slots as the share grants, or half of them if few were in use: then the memory
// is needed for long keys or for what accumulators point to.
func (t *Table[A]) Clear() {
	slots, n := t.slots, len(t.slots)
	if t.used < n/8 {
		n /= 2
	}
	t.Release()
	t.empty(slots, n)
}

// empty gives a table without slots n empty ones, or as many as the share grants. They are the old ones if their number is the same.
func (t *Table[A]) empty(old []slot[A], n int) {
	if n = t.allocate(n); n != len(old) {
		t.resize(n)
		return
	}
	clear(old)
	t.setSlots(old)
}

// Release gives back all memory. Only Clear makes the table usable again.
func (t *Table[A]) Release() {
	t.give(t.taken)
	t.slots, t.used, t.long, t.ready, t.clustered = nil, 0, longKeys{}, false, false
}
