package hashtable

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"

	"fletch/engine/batch"
)

// Sort moves the keys to the places from 0 to Len, in increasing order, and returns them. If byHash is true, their order is
// that of their ranks, and of the keys within a rank, which is much faster. Sort takes no memory, and calls pause now and then.
// Afterwards the table may be read by place and must be cleared or released before it is used again.
func (t *Table[A]) Sort(byHash bool, pause func()) Entries[A] {
	e := t.Compact()
	e.byHash = byHash
	switch s := (slotSort[A]{long: &t.long, pause: pause}); {
	case !byHash:
		s.sort(e.slots)
	case t.factor == uint64(t.use):
		t.settle(e.slots, pause)
	default:
		slices.SortFunc(e.slots, func(a, b slot[A]) int {
			s.step(1)
			if c := cmp.Compare(t.use.Rank(a.hash()), t.use.Rank(b.hash())); c != 0 {
				return c
			}
			return compare(&a, &b, &t.long)
		})
	}
	return e
}

// Compact is Sort without an order. Unless keys have clustered, the result is almost in the order of ranks: only keys whose searches
// pass the same slots may have changed places.
func (t *Table[A]) Compact() Entries[A] {
	n := 0
	var last []slot[A]
	for i := range t.slots {
		switch {
		case t.slots[i].hi == 0:
		case t.wrapped(i):
			last = append(last, t.slots[i])
		default:
			t.slots[n] = t.slots[i]
			n++
		}
	}
	n += copy(t.slots[n:], last)
	clear(t.slots[n:]) // of what accumulators point to
	return Entries[A]{slots: t.slots[:n], long: &t.long, use: t.use}
}

// wrapped reports whether the search for the key at place i begins at the end of the table and goes on at its beginning.
func (t *Table[A]) wrapped(i int) bool {
	return i < len(t.slots)/2 && t.begin(t.slots[i].hash()) > uint64(len(t.slots)/2)
}

// settle sorts slots that are almost in the order of their ranks.
func (t *Table[A]) settle(slots []slot[A], pause func()) {
	before := uint64(0)
	for i := range slots {
		if i%pauseSlots == 0 {
			pause()
		}
		rank := t.use.Rank(slots[i].hash())
		if rank > before || i == 0 {
			before = rank
			continue
		}
		e, k := slots[i], i
		for ; k > 0; k-- {
			if r := t.use.Rank(slots[k-1].hash()); r < rank || r == rank && compare(&slots[k-1], &e, &t.long) <= 0 {
				break
			}
			slots[k] = slots[k-1]
		}
		slots[k] = e
	}
}

// slotSort sorts slots in place by the bytes of their keys, the most significant byte first: an American flag sort (P. McIlroy,
// K. Bostic, M. McIlroy: Engineering Radix Sort, 1993).
//
// It looks at eight bytes of the keys, a word, at a time. The two words of a short key are in its slot. For a long key, load
// copies the word in question to slot.lo, where the hash was. To sort "engine", "engineer 1st class" and "engineer 2nd class",
// for example, it compares the words "engine\0\0", "engineer" and "engineer". The first key is then in its place, and the two
// others are sorted by their next words, " 1st cla" and " 2nd cla".
type slotSort[A any] struct {
	long  *longKeys
	pause func()
	moved int // slots since the last call of pause
}

const (
	wordBytes = 8
	// maxCompared is the number of slots up to which comparing is faster than counting.
	maxCompared = 24
	// maxDepth is how many bytes counting looks at; after that, slots are compared. Each word is a level of recursion.
	maxDepth = 64 * wordBytes
	// pauseSlots is how many slots are moved between two calls of pause.
	pauseSlots = 1 << 14
)

func (s *slotSort[A]) sort(slots []slot[A]) {
	s.load(slots, 0)
	s.sortWord(slots, 0)
}

// load copies the words at depth of long keys to their slots.
func (s *slotSort[A]) load(slots []slot[A], depth int) {
	for i := range slots {
		if e := &slots[i]; e.hi >= batch.LongTag {
			var word [wordBytes]byte
			copy(word[:], s.long.at(e.hi)[depth:])
			e.lo = binary.LittleEndian.Uint64(word[:])
		}
	}
}

// word returns the word at depth of a slot's key, so that words compare as their bytes do.
func (s *slotSort[A]) word(e *slot[A], depth int) uint64 {
	if depth == 0 || e.hi >= batch.LongTag {
		return bits.ReverseBytes64(e.lo)
	}
	return bits.ReverseBytes64(e.hi) &^ 0xff // without the length
}

// sortWord sorts slots whose keys have the same bytes before depth, and possibly the same first bytes of the word there.
func (s *slotSort[A]) sortWord(slots []slot[A], depth int) {
	if len(slots) <= maxCompared {
		s.insertion(slots, depth)
		return
	}
	first, differ := s.word(&slots[0], depth), uint64(0)
	for i := range slots {
		differ |= first ^ s.word(&slots[i], depth)
	}
	if differ == 0 {
		s.sortRest(slots, depth+wordBytes)
		return
	}
	var ends [256]int
	s.partition(slots, depth, uint(bits.Len64(differ)-1)&^7, &ends)
	from := 0
	for _, end := range ends {
		if end-from > 1 {
			s.sortWord(slots[from:end], depth)
		}
		from = end
	}
}

// partition sorts slots by one byte of the word at depth. It stores where the slots of each value of the byte end.
func (s *slotSort[A]) partition(slots []slot[A], depth int, shift uint, ends *[256]int) {
	for i := range slots {
		ends[byte(s.word(&slots[i], depth)>>(shift&63))]++
	}
	var next [256]int
	sum := 0
	for b, n := range ends {
		next[b] = sum
		sum += n
		ends[b] = sum
	}
	for b := range next {
		s.step(ends[b] - next[b])
		for next[b] < ends[b] {
			e := slots[next[b]]
			for {
				to := byte(s.word(&e, depth) >> (shift & 63))
				place := &next[to]
				if int(to) == b {
					slots[*place] = e
					*place++
					break
				}
				e, slots[*place] = slots[*place], e
				*place++
			}
		}
	}
}

// sortRest sorts slots whose keys have the same bytes before depth, where a shorter key counts as followed by zeroes.
func (s *slotSort[A]) sortRest(slots []slot[A], depth int) {
	if depth >= maxDepth {
		s.compared(slots)
		return
	}
	if depth > wordBytes {
		// The keys that end before depth come first. They differ in their number of zeroes.
		ended := 0
		for i := range slots {
			if e := &slots[i]; e.hi < batch.LongTag || len(s.long.at(e.hi)) <= depth {
				slots[ended], slots[i] = slots[i], slots[ended]
				ended++
			}
		}
		s.compared(slots[:ended])
		slots = slots[ended:]
		depth += s.shared(slots, depth)
	}
	s.load(slots, depth)
	s.sortWord(slots, depth)
}

// shared returns how many bytes from depth on are the same in all keys, which are long, in whole words. Each key is a cache miss, so
// one pass over a long prefix, such as that of URLs, is much faster than a pass for each of its words.
func (s *slotSort[A]) shared(slots []slot[A], depth int) int {
	if len(slots) == 0 {
		return 0
	}
	prefix := s.long.at(slots[0].hi)[depth:]
	prefix = prefix[:len(prefix)&^(wordBytes-1)]
	for i := 1; i < len(slots) && prefix != ""; i++ {
		for rest := s.long.at(slots[i].hi)[depth:]; !strings.HasPrefix(rest, prefix); {
			prefix = prefix[:len(prefix)-wordBytes]
		}
	}
	return len(prefix)
}

func (s *slotSort[A]) insertion(slots []slot[A], depth int) {
	for i := 1; i < len(slots); i++ {
		e := slots[i]
		word := s.word(&e, depth)
		k := i
		for k > 0 {
			before := s.word(&slots[k-1], depth)
			if before < word || before == word && compare(&slots[k-1], &e, s.long) <= 0 {
				break
			}
			slots[k] = slots[k-1]
			k--
		}
		slots[k] = e
	}
}

// compared sorts slots by comparing whole keys.
func (s *slotSort[A]) compared(slots []slot[A]) {
	slices.SortFunc(slots, func(a, b slot[A]) int {
		s.step(1)
		return compare(&a, &b, s.long)
	})
}

// compare compares whole keys.
func compare[A any](a, b *slot[A], long *longKeys) int {
	if a.hi < batch.LongTag && b.hi < batch.LongTag {
		return cmp.Or(cmp.Compare(bits.ReverseBytes64(a.lo), bits.ReverseBytes64(b.lo)), cmp.Compare(bits.ReverseBytes64(a.hi), bits.ReverseBytes64(b.hi)))
	}
	return strings.Compare(a.key(long), b.key(long))
}

func (s *slotSort[A]) step(slots int) {
	if s.moved += slots; s.moved >= pauseSlots {
		s.moved = 0
		s.pause()
	}
}
