package hashtable

import (
	"encoding/binary"
	"unsafe"

	"fletch/engine/batch"
)

// Entries are the keys of a table, or some of them, with their accumulators. They are a view of the table's memory, and valid
// until it is cleared or released.
type Entries[A any] struct {
	slots  []slot[A]
	long   *longKeys
	byHash bool // sorted by rank, and by key within a rank
	use    Use
}

// Len returns the number of entries.
func (e *Entries[A]) Len() int { return len(e.slots) }

// Key returns the normalised key of an entry.
func (e *Entries[A]) Key(i int) string { return e.slots[i].key(e.long) }

// Acc returns the accumulator of an entry.
func (e *Entries[A]) Acc(i int) *A { return &e.slots[i].acc }

// SortKey returns the bytes that the entries are sorted by: the key, or the big-endian rank and the key. They are a view of
// the entry or of buf, which SortKey overwrites.
func (e *Entries[A]) SortKey(i int, buf *[]byte) []byte {
	s := &e.slots[i]
	key := s.key(e.long)
	if e.byHash {
		*buf = append(binary.BigEndian.AppendUint64((*buf)[:0], e.use.Rank(s.hash())), key...)
		return *buf
	}
	return unsafe.Slice(unsafe.StringData(key), len(key))
}

// Take removes the first entries, as many as keys has room for, and returns their keys. These stay valid if the table is recycled.
func (e *Entries[A]) Take(keys []string) []string {
	first := e.slots[:min(len(keys), len(e.slots))]
	e.slots, keys = e.slots[len(first):], keys[:len(first)]
	var short [][2]uint64
	for i := range first {
		s := &first[i]
		if s.hi >= batch.LongTag {
			keys[i] = e.long.begin(s.hi)
			continue
		}
		if short == nil {
			short = make([][2]uint64, len(first))
		}
		short[i] = [2]uint64{s.lo, s.hi}
		keys[i] = unsafe.String((*byte)(unsafe.Pointer(&short[i])), int(s.hi>>56)-1)
	}
	// Long keys lie in the order of their arrival, so each is a cache miss: see Table.warm.
	for i := range first {
		if i%warmKeys == 0 {
			ahead := toWarm(keys, i)
			prefetchTexts(unsafe.SliceData(ahead), len(ahead))
		}
		if first[i].hi >= batch.LongTag {
			keys[i] = keyIn(keys[i])
		}
	}
	return keys
}
