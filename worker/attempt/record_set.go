package attempt

import (
	"encoding/binary"
	"errors"

	"fletch/internal/plan"
)

const (
	idBytes = len(plan.RecordID{})
	// slotBytes is the size of an ID and of one more than its count. An unused slot is zero.
	slotBytes = idBytes + 4
)

// recordSet is an exec.RecordSet of any size: a hash table with linear probing in a scratch. IDs are hashes already.
type recordSet struct {
	table  scratch
	len    int64
	filter []byte // has a bit set for each ID, so that most other records need no read
	slot   [slotBytes]byte
	rest   []byte // of the last Write
}

// reserve makes room for n records. It precedes all other calls.
func (s *recordSet) reserve(dir string, n int64) error {
	s.table.dir, s.filter = dir, make([]byte, min(2*n+1, scratchBytes))
	return s.table.grow((2*n + 1) * int64(slotBytes))
}

// Write adds a sequence of IDs, which may be cut anywhere.
func (s *recordSet) Write(p []byte) (int, error) {
	for s.rest = append(s.rest, p...); len(s.rest) >= idBytes; s.rest = s.rest[idBytes:] {
		if err := s.add(plan.RecordID(s.rest)); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func (s *recordSet) add(id plan.RecordID) error {
	if 2*s.len+1 >= s.table.size/int64(slotBytes) {
		return errors.New("a list of quarantined records is longer than when it was committed")
	}
	at, bit := s.bit(id)
	*at |= bit
	_, err := s.change(id, 1)
	return err
}

// Len implements exec.RecordSet.
func (s *recordSet) Len() int64 { return s.len }

// Take implements exec.RecordSet.
func (s *recordSet) Take(id plan.RecordID) (bool, error) {
	if at, bit := s.bit(id); *at&bit == 0 || s.len == 0 {
		return false, nil
	}
	return s.change(id, -1)
}

func (s *recordSet) bit(id plan.RecordID) (at *byte, bit byte) {
	return &s.filter[binary.LittleEndian.Uint32(id[8:])%uint32(len(s.filter))], 1 << (id[12] % 8)
}

// change adds to the count of a record, unless that would make it negative.
func (s *recordSet) change(id plan.RecordID, by int64) (changed bool, err error) {
	slots := uint64(s.table.size) / uint64(slotBytes)
	for i := binary.LittleEndian.Uint64(id[:]) % slots; ; i = (i + 1) % slots {
		at := int64(i) * int64(slotBytes)
		if _, err := s.table.ReadAt(s.slot[:], at); err != nil {
			return false, err
		}
		stored := int64(binary.LittleEndian.Uint32(s.slot[idBytes:]))
		if stored > 0 && plan.RecordID(s.slot[:]) != id {
			continue
		}
		if stored = max(stored, 1) + by; stored == 0 {
			return false, nil
		}
		s.len += by
		return true, s.table.put(binary.LittleEndian.AppendUint32(append(s.slot[:0], id[:]...), uint32(stored)), at)
	}
}
