package hashtable

import (
	"reflect"
	"sync"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// slot is the beginning of a slot, which its accumulator follows. It is empty if hi is zero, which it is for no key. The other values of lo
// and hi are those of batch.Words, but for the hi of a long key.
type slot struct{ lo, hi uint64 }

// key returns a view of the slot, or of the bytes of a long key.
func (s *slot) key(long *longKeys) string {
	if s.hi >= batch.LongTag {
		return long.at(s.hi)
	}
	return unsafe.String((*byte)(unsafe.Pointer(&s.lo)), int(s.hi>>56)-1)
}

// value returns what follows the key: the accumulator, or its number in wideAccs.
func (s *slot) value() unsafe.Pointer { return unsafe.Add(unsafe.Pointer(s), unsafe.Sizeof(*s)) }

// hash returns the hash of the slot's key. It is wrong for a long key after the slots have been sorted by key.
func (s *slot) hash() uint64 { return batch.HashOf(s.lo, s.hi) }

// slotLayouts caches the layouts of slots by the type of their accumulators.
var slotLayouts sync.Map

func slotLayout(acc reflect.Type) *layout.Layout {
	known, ok := slotLayouts.Load(acc)
	if !ok {
		fields := []reflect.StructField{{Name: "Key", Type: reflect.TypeFor[slot]()}, {Name: "Acc", Type: acc}}
		known, _ = slotLayouts.LoadOrStore(acc, layout.Of(reflect.StructOf(fields))) // an empty accumulator is padded, so it has an address
	}
	return known.(*layout.Layout)
}

// slots is a slice of slots.
type slots struct {
	layout.Values
	n      int
	layout *layout.Layout
}

// make returns n empty slots of the same type.
func (s *slots) make(n int) slots { return slots{s.layout.Make(n), n, s.layout} }

func (s *slots) at(i int) *slot { return (*slot)(s.At(i)) }

// cut is s[from:to].
func (s *slots) cut(from, to int) slots {
	if from == to { // the address after the last slot must not be formed
		return slots{layout: s.layout}
	}
	return slots{layout.Values{First: s.At(from), Stride: s.Stride}, to - from, s.layout}
}

func (s *slots) accs() layout.Values { return s.Field(unsafe.Sizeof(slot{})) }
func (s *slots) copy(dst, src *slot) { s.layout.Copy(unsafe.Pointer(dst), unsafe.Pointer(src)) }
func (s *slots) swap(i, k int)       { s.layout.Swap(s.At(i), s.At(k)) }
func (s *slots) clear()              { s.layout.Clear(s.First, s.n) }
