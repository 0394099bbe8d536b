package table

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math/bits"
)

var keySeed = maphash.MakeSeed()

func hashOf(key []byte) uint64 { return maphash.Bytes(keySeed, key) }

// maxKeySetBytes keeps the offsets of a keySet within 32 bits.
const maxKeySetBytes = 1 << 30

// keySet has the greatest sequence number that deletes each key. It is a hash table with linear probing, and takes less than half the memory of a
// Go map. No key is a prefix of another one, so their lengths are not stored.
type keySet struct {
	slots   []keySlot
	entries []byte // each key after its sequence number
	len     int
}

type keySlot struct {
	hash uint32
	key  uint32 // its offset in entries; zero if the slot is empty
}

func (s *keySet) bytes() int { return 8*len(s.slots) + cap(s.entries) }

// find returns the slot that has a key, or else the empty one where it belongs. A nil key is never found.
func (s *keySet) find(key []byte, hash uint32) *keySlot {
	for i := hash; ; i++ {
		slot := &s.slots[i&uint32(len(s.slots)-1)]
		if slot.key == 0 || slot.hash == hash && key != nil && bytes.HasPrefix(s.entries[slot.key:], key) {
			return slot
		}
	}
}

func (s *keySet) sequence(slot *keySlot) int64 {
	return int64(binary.LittleEndian.Uint64(s.entries[slot.key-8:]))
}

func (s *keySet) add(key []byte, hash uint64, sequence int64) {
	if old := s.slots; 3*s.len >= 2*len(old) {
		s.slots = make([]keySlot, max(2*len(old), 1<<10))
		for _, slot := range old {
			if slot.key != 0 {
				*s.find(nil, slot.hash) = slot
			}
		}
	}
	if slot := s.find(key, uint32(hash)); slot.key == 0 {
		*slot, s.len = keySlot{uint32(hash), uint32(len(s.entries) + 8)}, s.len+1
		s.entries = append(binary.LittleEndian.AppendUint64(s.entries, uint64(sequence)), key...)
	} else if s.sequence(slot) < sequence {
		binary.LittleEndian.PutUint64(s.entries[slot.key-8:], uint64(sequence))
	}
}

// deletes reports whether the set, which is not empty, has a key with a greater sequence number.
func (s *keySet) deletes(key []byte, hash uint64, sequence int64) bool {
	slot := s.find(key, uint32(hash))
	return slot.key != 0 && s.sequence(slot) > sequence
}

// keyFilter is a Bloom filter that has all bits of a key in one word. nil may have any key.
type keyFilter []uint64

func (f keyFilter) place(hash uint64) (word, mask uint64) {
	word, _ = bits.Mul64(hash, uint64(len(f)))
	return word, 1<<(hash>>24&63) | 1<<(hash>>30&63) | 1<<(hash>>36&63)
}

func (f keyFilter) add(hash uint64) {
	word, mask := f.place(hash)
	f[word] |= mask
}

func (f keyFilter) mayHave(hash uint64) bool {
	word, mask := f.place(hash)
	return f == nil || f[word]&mask == mask
}
