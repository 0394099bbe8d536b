// Package hashtable has the hash table of all keyed operators. It maps keys to accumulators. The keys are normalised: package
// batch encodes them as bytes. A table takes its memory from a share of package budget. It can be sorted in place,
// so that an operator can spill it. When to do that, and what becomes of the records, is up to the operator.
package hashtable

import (
	"math/bits"
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/data/layout"
)

// Table holds one accumulator per key. It uses open addressing with linear probing: the search for a key begins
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
type Table struct {
	memory
	factor uint64 // of a hash, for its place; it is use unless keys have clustered
	shift  uint   // by which that product becomes a place
	use    Use
	long   longKeys
	share  *budget.Share // nil if the owner has taken the memory
	taken  int64         // from share
	sparse int64         // see sparseBytes; less if the share is small
	ready  bool          // Grow has made room for the next call of Reserve

	last struct{ used, searches int } // before the last vector, and its length

	moves     int   // see Moves
	probes    int64 // see Probes
	compacted bool  // the keys are no longer where searches find them
	clustered bool  // a search has passed more than maxProbes slots
}

// memory is the part of a table that a later one can reuse.
type memory struct {
	slots slots // a power of two; none after Release
	wide  wideAccs
	used  int // keys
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

// New returns an empty table of accumulators of a type. It has n slots, a power of two, or fewer if the share does not grant them.
// A table without a share always gets that many, and its owner accounts for any growth: see SlotsFor.
func New(acc reflect.Type, share *budget.Share, n int, use Use) *Table {
	t := withoutSlots(acc, share, use)
	t.resize(t.allocate(n))
	return t
}

func withoutSlots(acc reflect.Type, share *budget.Share, use Use) *Table {
	t := &Table{factor: uint64(use), use: use, share: share}
	if isWide(acc) {
		t.wide.layout, acc = layout.Of(acc), reflect.TypeFor[uint32]()
	}
	t.slots.layout = slotLayout(acc)
	if share != nil {
		t.sparse = min(sparseBytes, share.Sure()/32)
	}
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
func (t *Table) allocate(n int) int {
	for ; n > MinSlots; n /= 2 {
		if t.take(t.slotBytes(n)) {
			return n
		}
	}
	t.must(t.slotBytes(MinSlots))
	return MinSlots
}

// slotBytes returns the size of n slots with their accumulators.
func (t *Table) slotBytes(n int) int64 {
	return int64(n)*int64(t.slots.layout.Size) + t.wide.bytes(capacity(n))
}

func (t *Table) take(bytes int64) bool {
	if t.share == nil {
		return true
	}
	if !t.share.Take(bytes) {
		return false
	}
	t.taken += bytes
	return true
}

func (t *Table) must(bytes int64) {
	if t.share != nil {
		t.share.Must(bytes)
		t.taken += bytes
	}
}

func (t *Table) give(bytes int64) {
	if t.share != nil {
		t.share.Give(bytes)
		t.taken -= bytes
	}
}

func (t *Table) resize(n int) {
	t.setSlots(t.slots.make(n))
	preferHugePages(t.slots.First, uintptr(n)*t.slots.Stride)
	t.wide.resize(capacity(n), t.used)
}

func (t *Table) setSlots(s slots) {
	t.moves++
	t.compacted = false
	t.slots, t.shift = s, uint(64-bits.TrailingZeros(uint(s.n)))
}

// Len returns the number of keys.
func (t *Table) Len() int { return t.used }

// Slots returns the number of slots; zero after Release. Places are below it.
func (t *Table) Slots() int { return t.slots.n }

// Moves returns a number that changes whenever Reserve, Locate, Clear or Release take a key from its place.
func (t *Table) Moves() int { return t.moves }

// Clustered reports whether the next Locate moves the keys.
func (t *Table) Clustered() bool { return t.clustered }

// Accs returns the accumulators by their places. They are valid until the next Reserve, Locate, Sort or Clear.
// It is only for types of a few words, which are in the slots. Acc and AccsAt are for any type.
func (t *Table) Accs() layout.Values { return t.slots.accs() }

// Acc returns the accumulator at a place.
func (t *Table) Acc(place uint32) unsafe.Pointer { return t.wide.of(t.slots.at(int(place))) }

// AccsAt returns all accumulators, and the numbers of those at some places. It may store these in buffer.
func (t *Table) AccsAt(places, buffer []uint32) (accs layout.Values, numbers []uint32) {
	values := t.slots.accs()
	if t.wide.layout == nil {
		return values, places
	}
	for i, place := range places {
		buffer[i] = *(*uint32)(values.At(int(place)))
	}
	return t.wide.Values, buffer[:len(places)]
}

// Bytes returns what the table has taken from its share.
func (t *Table) Bytes() int64 { return t.taken }

// Hold adds bytes that accumulators point to. They exist already, so the share cannot refuse them. If they overdraw it, it
// refuses the next Reserve. Clear and Release give them back.
func (t *Table) Hold(bytes int64) { t.must(bytes) }

// Reserve makes room for keys, all of which may be new. It returns false and changes nothing if the share does not grant the
// memory, or is overdrawn and the table holds something that it could release.
func (t *Table) Reserve(keys *batch.Vector) bool {
	switch {
	case t.ready:
		t.ready = false
		return true
	case t.used > 0 || keys.LongBytes > 0:
		if !t.take(keys.LongBytes) {
			return false
		}
		t.give(keys.LongBytes) // longKeys takes it in larger chunks
	}
	for !t.fits(len(keys.Words)) {
		n := 2 * t.slots.n
		if !t.take(t.slotBytes(n)) {
			return false
		}
		t.rehash(n)
	}
	if n := 2 * t.slots.n; t.used > n/8 && t.slotBytes(n) <= t.sparse && t.take(t.slotBytes(n)) {
		t.rehash(n)
	}
	return true
}

// sparseBytes is the size up to which a table grows when a quarter of its slots are in use. While it stays in the processor's cache, most of
// its time goes to the mispredicted branch of each key that is not in its first slot.
const sparseBytes = 2 << 20

// Missing returns how many bytes the share has to grant before Reserve returns true.
func (t *Table) Missing(keys *batch.Vector) int64 {
	if n := t.slotsWith(len(keys.Words)); n > t.slots.n {
		return keys.LongBytes + t.slotBytes(n)
	}
	return keys.LongBytes
}

// Grow makes room for keys after the caller has taken the bytes of Missing from the share, which now belong to the table. The
// next call of Reserve returns true.
func (t *Table) Grow(keys *batch.Vector) {
	t.taken += t.Missing(keys)
	t.give(keys.LongBytes) // as in Reserve
	if n := t.slotsWith(len(keys.Words)); n > t.slots.n {
		t.rehash(n)
	}
	t.ready = true
}

// fits reports whether n more keys fit into the slots.
func (t *Table) fits(n int) bool { return t.used+n <= capacity(t.slots.n) }

// slotsWith returns how many slots the table needs for n more keys.
func (t *Table) slotsWith(n int) int {
	slots := t.slots.n
	for t.used+n > capacity(slots) {
		slots *= 2
	}
	return slots
}

// rehash moves the keys to n new slots, whose memory has been taken, and gives back that of the old ones.
func (t *Table) rehash(n int) {
	old := t.slots
	defer t.give(t.slotBytes(old.n))
	t.resize(n)
	t.place(old)
}

// place adds the keys of slots that are not the table's own.
func (t *Table) place(old slots) {
	mask := uint64(t.slots.n - 1)
	for k := range old.n {
		s := old.at(k)
		if s.hi == 0 {
			continue
		}
		i := t.begin(s.hash())
		for t.slots.at(int(i)).hi != 0 {
			i = (i + 1) & mask
		}
		old.copy(t.slots.at(int(i)), s)
	}
}

// Used fills a buffer with the places that have keys, from one on. It returns these, and the place at which to continue.
func (t *Table) Used(buffer []uint32, from int) (places []uint32, next int) {
	n := 0
	for next = from; next < t.slots.n && n < len(buffer); next++ {
		hi := t.slots.at(next).hi
		buffer[n] = uint32(next)
		n += int((hi | -hi) >> 63) // a branch would be unpredictable
	}
	return buffer[:n], next
}

// Key returns the normalised key at a place. It is a view of the table, which must not change while the key is in use.
func (t *Table) Key(place uint32) string { return t.slots.at(int(place)).key(&t.long) }

// Describe stores the keys at some places, as Key does, and their hashes.
func (t *Table) Describe(places []uint32, keys []string, hashes []uint64) {
	for i, place := range places {
		s := t.slots.at(int(place))
		keys[i], hashes[i] = s.key(&t.long), s.hash()
	}
	if t.long.chunks != nil {
		Warm(keys[:len(places)])
	}
}

// Hash returns the hash of the key at a place.
func (t *Table) Hash(place uint32) uint64 { return t.slots.at(int(place)).hash() }

// Clear removes all keys. The table keeps as many of its slots as the share grants, or half of them if few were in use: then the memory
// is needed for long keys or for what accumulators point to.
func (t *Table) Clear() {
	old, n := t.memory, t.slots.n
	if t.used < n/8 {
		n /= 2
	}
	t.Release()
	t.empty(old, n)
}

// empty gives a table without slots n empty ones, or as many as the share grants. They are the old ones if their number is the same.
func (t *Table) empty(old memory, n int) {
	if n = t.allocate(n); n != old.slots.n {
		t.resize(n)
		return
	}
	old.slots.clear()
	old.wide.clear(old.used)
	t.setSlots(old.slots)
	t.wide = old.wide
}

// Release gives back all memory. Only Clear makes the table usable again.
func (t *Table) Release() {
	t.give(t.taken)
	t.moves++
	t.memory = memory{slots: slots{layout: t.slots.layout}, wide: wideAccs{layout: t.wide.layout}}
	t.long, t.ready, t.clustered = longKeys{}, false, false
}
