package hashtable

import (
	"encoding/binary"
	"iter"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zerocopy"
)

// Entries are the keys of a table, or some of them, with their accumulators. They are a view of the table's memory, and valid
// until it is cleared or released.
type Entries struct {
	slots  slots
	long   *longKeys
	wide   *wideAccs
	byHash bool // sorted by rank, and by key within a rank
	use    Use
}

// Len returns the number of entries.
func (e *Entries) Len() int { return e.slots.n }

// Key returns the normalised key of an entry.
func (e *Entries) Key(i int) string { return e.slots.at(i).key(e.long) }

// Acc returns the accumulator of an entry.
func (e *Entries) Acc(i int) unsafe.Pointer { return e.wide.of(e.slots.at(i)) }

// Accs returns the accumulators of the entries, of which there is at least one. They must be small: see Table.Accs.
func (e *Entries) Accs() layout.Values { return e.slots.accs() }

// SortKey returns the bytes that the entries are sorted by: the key, or the big-endian rank and the key. They are a view of
// the entry or of buf, which SortKey overwrites.
func (e *Entries) SortKey(i int, buf *[]byte) []byte {
	s := e.slots.at(i)
	key := s.key(e.long)
	if e.byHash {
		*buf = append(binary.BigEndian.AppendUint64((*buf)[:0], e.use.Rank(s.hash())), key...)
		return *buf
	}
	return zerocopy.StringBytes(key)
}

// Take removes the first entries, as many as keys has room for, and returns their keys. These stay valid if the table is recycled.
func (e *Entries) Take(keys []string) []string {
	first := e.slots.cut(0, min(len(keys), e.slots.n))
	e.slots, keys = e.slots.cut(first.n, e.slots.n), keys[:first.n]
	e.detach(keys, first, nil)
	return keys
}

// Pick is Take for some entries, whose numbers are relative to from. It does not remove them.
func (e *Entries) Pick(keys []string, from int, numbers []int32) []string {
	keys = keys[:len(numbers)]
	e.detach(keys, e.slots.cut(from, e.slots.n), numbers)
	return keys
}

// detach fills keys from the numbered slots, or from the first ones if numbers is nil. It copies the keys that are stored in a slot.
func (e *Entries) detach(keys []string, from slots, numbers []int32) {
	var short [][2]uint64
	for i := range keys {
		s := from.at(i)
		if numbers != nil {
			s = from.at(int(numbers[i]))
		}
		if s.hi >= batch.LongTag {
			keys[i] = e.long.at(s.hi)
			continue
		}
		if short == nil {
			short = make([][2]uint64, len(keys))
		}
		short[i] = [2]uint64{s.lo, s.hi}
		keys[i] = unsafe.String((*byte)(unsafe.Pointer(&short[i])), int(s.hi>>56)-1)
	}
	Warm(keys)
}

// Warm loads long keys into the processor's cache. They lie in the order of their arrival, so each is a cache miss: see Table.warm.
func Warm(keys []string) { prefetchTexts(unsafe.SliceData(keys), len(keys)) }

// Warmed returns keys a few at a time, with the index of the first one. It loads the next ones while these are used.
func Warmed(keys []string) iter.Seq2[int, []string] {
	return func(yield func(int, []string) bool) {
		for from := 0; from < len(keys); from += warmKeys {
			Warm(toWarm(keys, from))
			if !yield(from, keys[from:min(from+warmKeys, len(keys))]) {
				return
			}
		}
	}
}
