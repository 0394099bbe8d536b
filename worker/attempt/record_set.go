package attempt

import (
	"encoding/binary"
	"errors"

	"github.com/zeebo/xxh3"

	"fletch/internal/base/plan"
)

const (
	idBytes = len(plan.RecordID{})
	// slotBytes is the size of an ID and of one more than its count. An unused slot is zero.
	slotBytes = idBytes + 4
)

// recordSet is a multiset of IDs of any size: a hash table with linear probing in a scratch.
type recordSet struct {
	table  scratch
	len    int64
	filter []byte // has a bit set for each ID, so that most other records need no read
	slot   [slotBytes]byte
}

// reserve makes room for n records. It precedes all other calls.
func (s *recordSet) reserve(dir string, n int64) error {
	s.table.dir, s.filter = dir, make([]byte, min(2*n+1, scratchBytes))
	return s.table.grow((2*n + 1) * int64(slotBytes))
}

func (s *recordSet) add(id plan.RecordID) error {
	if 2*s.len+1 >= s.table.size/int64(slotBytes) {
		return errors.New("a list of quarantined records is longer than when it was committed")
	}
	flags, bit := s.bit(id)
	*flags |= bit
	at, count, err := s.find(id)
	if err != nil {
		return err
	}
	s.len++
	return s.put(at, id, count+1)
}

// Len implements exec.RecordSet.
func (s *recordSet) Len() int64 { return s.len }

// Take implements exec.RecordSet.
func (s *recordSet) Take(id plan.RecordID) (bool, error) {
	count, err := s.change(id, -1)
	return count > 0, err
}

// change adds to the count of an ID, unless that is zero. It returns the earlier count.
func (s *recordSet) change(id plan.RecordID, by int64) (uint32, error) {
	if flags, bit := s.bit(id); *flags&bit == 0 || s.len == 0 {
		return 0, nil
	}
	at, count, err := s.find(id)
	if count == 0 || err != nil {
		return 0, err
	}
	s.len += by
	return count, s.put(at, id, uint32(int64(count)+by))
}

func (s *recordSet) bit(id plan.RecordID) (flags *byte, bit byte) {
	hash := xxh3.Hash(id[:])
	return &s.filter[uint32(hash>>32)%uint32(len(s.filter))], 1 << (hash % 8)
}

// find returns the offset of the slot that has an ID, or would get it.
func (s *recordSet) find(id plan.RecordID) (at int64, count uint32, err error) {
	slots := uint64(s.table.size) / uint64(slotBytes)
	for i := xxh3.Hash(id[:]) % slots; ; i = (i + 1) % slots { // the IDs of equal records differ in few bits
		at = int64(i) * int64(slotBytes)
		if _, err := s.table.ReadAt(s.slot[:], at); err != nil {
			return 0, 0, err
		}
		if stored := binary.LittleEndian.Uint32(s.slot[idBytes:]); stored == 0 || plan.RecordID(s.slot[:]) == id {
			return at, max(stored, 1) - 1, nil
		}
	}
}

func (s *recordSet) put(at int64, id plan.RecordID, count uint32) error {
	return s.table.put(binary.LittleEndian.AppendUint32(append(s.slot[:0], id[:]...), count+1), at)
}
