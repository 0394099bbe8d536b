package hashtable

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"sort"
	"strings"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/zerocopy"
)

// Sort moves the keys to the places from 0 to Len, in increasing order, and returns them. If byHash is true, their order is
// that of their ranks, and of the keys within a rank, which is much faster. Sort takes no memory, and calls pause now and then.
// Afterwards the table may be read by place and must be cleared or released before it is used again.
func (t *Table) Sort(byHash bool, pause func()) Entries {
	e := t.Compact()
	e.byHash = byHash
	switch s := (slotSort{long: &t.long, pause: pause}); {
	case !byHash:
		s.sort(e.slots)
	case t.factor == uint64(t.use):
		t.settle(e.slots, pause)
	default:
		sort.Sort(&comparedSlots{e.slots, func(a, b *slot) bool {
			s.progress(1)
			return t.rankedBefore(a, b)
		}})
	}
	return e
}

// Compact is Sort without an order. Unless keys have clustered, the result is almost in the order of ranks: only keys whose searches
// pass the same slots may have changed places.
func (t *Table) Compact() Entries {
	all, n := &t.slots, 0
	if t.compacted {
		return t.entries()
	}
	t.compacted = true
	var wrapped []int32
	for i := 0; i < all.n/2 && all.at(i).hi != 0; i++ { // these searches began at the end of the table
		if t.begin(all.at(i).hash()) > uint64(all.n/2) {
			wrapped = append(wrapped, int32(i))
		}
	}
	last := all.make(len(wrapped))
	all.layout.Gather(last.First, all.Values, wrapped)
	for _, i := range wrapped {
		all.at(int(i)).hi = 0
	}
	var buffer [256]uint32
	for from := 0; from < all.n; {
		var places []uint32
		places, from = t.Used(buffer[:], from)
		for _, place := range places {
			all.copy(all.at(n), all.at(int(place)))
			n++
		}
	}
	for i := range last.n {
		all.copy(all.at(n), last.at(i))
		n++
	}
	rest := all.cut(n, all.n)
	rest.clear() // of what accumulators point to
	return t.entries()
}

// entries returns those of a compacted table.
func (t *Table) entries() Entries {
	return Entries{slots: t.slots.cut(0, t.used), long: &t.long, wide: &t.wide, use: t.use}
}

// rankedBefore orders slots by their ranks, and by their keys within a rank.
func (t *Table) rankedBefore(a, b *slot) bool {
	x, y := t.use.Rank(a.hash()), t.use.Rank(b.hash())
	return x < y || x == y && compare(a, b, &t.long) < 0
}

// settle sorts slots that are almost in the order of their ranks.
func (t *Table) settle(slots slots, pause func()) {
	before := uint64(0)
	for i := range slots.n {
		if i%pauseSlots == 0 {
			pause()
		}
		if rank := t.use.Rank(slots.at(i).hash()); rank > before {
			before = rank
			continue
		}
		for k := i; k > 0 && t.rankedBefore(slots.at(k), slots.at(k-1)); k-- {
			slots.swap(k, k-1)
		}
	}
}

// comparedSlots is a sort.Interface.
type comparedSlots struct {
	slots
	less func(a, b *slot) bool
}

func (c *comparedSlots) Len() int           { return c.n }
func (c *comparedSlots) Less(i, k int) bool { return c.less(c.at(i), c.at(k)) }
func (c *comparedSlots) Swap(i, k int)      { c.swap(i, k) }

// slotSort sorts slots in place by the bytes of their keys, the most significant byte first: an American flag sort (P. McIlroy,
// K. Bostic, M. McIlroy: Engineering Radix Sort, 1993).
//
// It looks at eight bytes of the keys, a word, at a time. The two words of a short key are in its slot. For a long key, load
// copies the word in question to slot.lo, where the hash was. To sort "engine", "engineer 1st class" and "engineer 2nd class",
// for example, it compares the words "engine\0\0", "engineer" and "engineer". The first key is then in its place, and the two
// others are sorted by their next words, " 1st cla" and " 2nd cla".
type slotSort struct {
	long  *longKeys
	pause func()
	few   slots // room for maxCompared
	moved int   // slots since the last call of pause
}

const (
	wordBytes = 8
	// maxCompared is the number of slots up to which comparing is faster than counting.
	maxCompared = 32
	// maxDepth is how many bytes counting looks at; after that, slots are compared. Each word is a level of recursion.
	maxDepth = 64 * wordBytes
	// pauseSlots is how many slots are moved between two calls of pause.
	pauseSlots = 1 << 14
)

func (s *slotSort) sort(slots slots) {
	s.few = slots.make(min(slots.n, maxCompared))
	s.load(slots, 0)
	s.sortWord(slots, 0)
}

// load copies the words at depth of long keys to their slots. Each is a cache miss, so it asks for several at a time.
func (s *slotSort) load(slots slots, depth int) {
	var long [warmKeys]*slot
	var rests [warmKeys]string
	for i := 0; i < slots.n; {
		n := 0
		for ; i < slots.n && n < warmKeys; i++ {
			if e := slots.at(i); e.hi >= batch.LongTag {
				long[n], rests[n] = e, s.long.at(e.hi)[depth:]
				n++
			}
		}
		Warm(rests[:n])
		for k, rest := range rests[:n] {
			long[k].lo = firstWord(rest)
		}
	}
}

// firstWord returns the first bytes of a text in memory order, followed by zeroes.
func firstWord(text string) uint64 {
	if len(text) >= wordBytes {
		return binary.LittleEndian.Uint64(zerocopy.StringBytes(text))
	}
	var word [wordBytes]byte
	copy(word[:], text)
	return binary.LittleEndian.Uint64(word[:])
}

// word returns the word at depth of a slot's key, so that words compare as their bytes do.
func (s *slotSort) word(e *slot, depth int) uint64 {
	if depth == 0 || e.hi >= batch.LongTag {
		return bits.ReverseBytes64(e.lo)
	}
	return bits.ReverseBytes64(e.hi) &^ 0xff // without the length
}

// sortWord sorts slots whose keys have the same bytes before depth, and possibly the same first bytes of the word there.
func (s *slotSort) sortWord(slots slots, depth int) {
	if slots.n <= 2 {
		if slots.n == 2 && s.before(slots.at(1), slots.at(0), depth) {
			slots.swap(0, 1)
		}
		return
	}
	first, differ := s.word(slots.at(0), depth), uint64(0)
	for i := range slots.n {
		differ |= first ^ s.word(slots.at(i), depth)
	}
	switch equalBits := uint(bits.LeadingZeros64(differ)); {
	case differ == 0:
		s.sortRest(slots, depth+wordBytes)
	case slots.n <= maxCompared:
		s.sortFew(slots, depth, equalBits)
	default:
		s.sortMany(slots, depth, equalBits)
	}
}

func (s *slotSort) before(a, b *slot, depth int) bool {
	x, y := s.word(a, depth), s.word(b, depth)
	return x < y || x == y && compare(a, b, s.long) < 0
}

// sortFew is sortWord for up to maxCompared slots whose words begin with so many equal bits. The place of a slot is
// the number of smaller words. Counting these takes no branches, which would be unpredictable.
func (s *slotSort) sortFew(slots slots, depth int, equalBits uint) {
	var buffer, sorted [maxCompared]uint64
	words := buffer[:slots.n]
	for i := range words { // the slot's number replaces the lowest bits, so that no two are equal
		words[i] = s.word(slots.at(i), depth)<<(equalBits&63)&^(maxCompared-1) | uint64(i)
	}
	slots.layout.CopyAll(s.few.First, slots.First, slots.n)
	for i, word := range words {
		place := countLess(words, word)
		sorted[place] = word / maxCompared
		slots.copy(slots.at(place), s.few.at(i))
	}
	for from, to := 0, 1; from < slots.n; from, to = to, to+1 {
		for to < slots.n && sorted[to] == sorted[from] {
			to++
		}
		if to-from > 1 {
			s.sortWord(slots.cut(from, to), depth)
		}
	}
}

func countLess(words []uint64, than uint64) int {
	var n uint64
	for _, word := range words {
		_, less := bits.Sub64(word, than, 0)
		n, _ = bits.Add64(n, 0, less)
	}
	return int(n)
}

// sortMany is sortFew for any number of slots. It sorts them by the next digit, and then each bucket by itself.
func (s *slotSort) sortMany(slots slots, depth int, equalBits uint) {
	var ends [256]int
	s.partition(slots, depth, 56-min(equalBits, 56), &ends)
	from := 0
	for _, end := range &ends {
		if end-from > 1 {
			s.sortWord(slots.cut(from, end), depth)
		}
		from = end
	}
}

// partition sorts slots by eight bits of the word at depth. It stores where the slots of each value of these end.
func (s *slotSort) partition(slots slots, depth int, shift uint, ends *[256]int) {
	for i := range slots.n {
		ends[byte(s.word(slots.at(i), depth)>>(shift&63))]++
	}
	var next [256]int
	var open [256]byte // the buckets that have misplaced slots
	sum, opened := 0, 0
	for b, n := range ends {
		next[b], ends[b], open[byte(opened)] = sum, sum+n, byte(b)
		sum, opened = sum+n, opened+min(n, 1)
	}
	// Each swap puts one slot into its bucket. The slot that comes back waits for the next sweep, so that no swap
	// depends on the one before, and the processor overlaps them.
	for opened > 1 {
		sweep := open[:opened]
		opened = 0
		for _, b := range sweep {
			s.progress(ends[b] - next[b])
			for i, end := next[b], ends[b]; i < end; i++ {
				to := &next[byte(s.word(slots.at(i), depth)>>(shift&63))]
				slots.swap(i, *to)
				*to++
			}
			open[byte(opened)] = b
			opened += min(ends[b]-next[b], 1)
		}
	}
}

// sortRest sorts slots whose keys have the same bytes before depth, where a shorter key counts as followed by zeroes.
func (s *slotSort) sortRest(slots slots, depth int) {
	if depth >= maxDepth {
		s.compared(slots)
		return
	}
	if depth > wordBytes {
		// The keys that end before depth come first. They differ in their number of zeroes.
		ended := 0
		for i := range slots.n {
			if e := slots.at(i); e.hi < batch.LongTag || len(s.long.at(e.hi)) <= depth {
				slots.swap(ended, i)
				ended++
			}
		}
		s.compared(slots.cut(0, ended))
		slots = slots.cut(ended, slots.n)
		depth += s.shared(slots, depth)
	}
	s.load(slots, depth)
	s.sortWord(slots, depth)
}

// shared returns how many bytes from depth on are the same in all keys, which are long, in whole words. Each key is a cache miss, so
// one pass over a long prefix, such as that of URLs, is much faster than a pass for each of its words.
func (s *slotSort) shared(slots slots, depth int) int {
	if slots.n == 0 {
		return 0
	}
	prefix := s.long.at(slots.at(0).hi)[depth:]
	prefix = prefix[:len(prefix)&^(wordBytes-1)]
	for i := 1; i < slots.n && prefix != ""; i++ {
		for rest := s.long.at(slots.at(i).hi)[depth:]; !strings.HasPrefix(rest, prefix); {
			prefix = prefix[:len(prefix)-wordBytes]
		}
	}
	return len(prefix)
}

// compared sorts slots by comparing whole keys.
func (s *slotSort) compared(slots slots) {
	if slots.n < 2 {
		return
	}
	sort.Sort(&comparedSlots{slots, func(a, b *slot) bool {
		s.progress(1)
		return compare(a, b, s.long) < 0
	}})
}

// compare compares whole keys.
func compare(a, b *slot, long *longKeys) int {
	if a.hi < batch.LongTag && b.hi < batch.LongTag {
		return cmp.Or(cmp.Compare(bits.ReverseBytes64(a.lo), bits.ReverseBytes64(b.lo)), cmp.Compare(bits.ReverseBytes64(a.hi), bits.ReverseBytes64(b.hi)))
	}
	return strings.Compare(a.key(long), b.key(long))
}

func (s *slotSort) progress(slots int) {
	if s.moved += slots; s.moved >= pauseSlots {
		s.moved = 0
		s.pause()
	}
}
