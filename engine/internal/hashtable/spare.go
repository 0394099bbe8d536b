package hashtable

import (
	"reflect"
	"sync"
	"weak"

	"fletch/internal/base/data/budget"
)

// Spare is what the tables of one operator leave for those of its next tasks: their size, as growing to it takes as long as filling
// a table, and their memory, as the kernel takes long to provide new pages. That memory is garbage until a table takes it, so it
// counts nowhere and the collector may free it. A Spare is safe for concurrent use.
type Spare struct {
	mu     sync.Mutex
	slots  int
	unused []weak.Pointer[memory]
}

// Reuse is New for a table that has the size of the last one that was recycled, and if possible its memory.
func Reuse(acc reflect.Type, s *Spare, share *budget.Share, use Use) *Table {
	t := withoutSlots(acc, share, use)
	n, old := s.take()
	t.empty(old, max(n, MinSlots))
	return t
}

// Recycle is Release for a table to which no key refers any more.
func (t *Table) Recycle(s *Spare) {
	if t.used < t.slots.n/8 { // it has the size of a much larger task's table
		s.leave(SlotsFor(int64(t.used)), nil)
	} else {
		s.leave(t.slots.n, new(t.memory))
	}
	t.Release()
}

func (s *Spare) take() (n int, unused memory) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.unused) > 0 && unused.slots.n == 0 {
		last := len(s.unused) - 1
		if p := s.unused[last].Value(); p != nil {
			unused = *p
		}
		s.unused = s.unused[:last]
	}
	return s.slots, unused
}

func (s *Spare) leave(n int, unused *memory) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.slots = n
	if unused != nil {
		s.unused = append(s.unused, weak.Make(unused))
	}
}
