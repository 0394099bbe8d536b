package hashtable

import (
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// wideAccs holds accumulators that are too large for slots, in the order in which their keys were added. A slot then
// has the number of its accumulator. So sorting moves only slots, and empty slots cost little.
type wideAccs struct {
	layout.Values                // as many as the table has room for keys
	layout        *layout.Layout // nil if the accumulators are in the slots
}

// The largest accumulators that stay in their slots, which saves a cache miss for each record. Pointers make slots
// slower to move, and make the garbage collector scan them.
const (
	maxInlineBytes         = 128
	maxInlinePointingBytes = 48
)

func isWide(acc reflect.Type) bool {
	return acc.Size() > maxInlineBytes || acc.Size() > maxInlinePointingBytes && batch.RowPointed(acc) != nil
}

// bytes returns the size of n accumulators.
func (w *wideAccs) bytes(n int) int64 {
	if w.layout == nil {
		return 0
	}
	return int64(n) * int64(w.layout.Size)
}

// resize makes room for n accumulators, and keeps those that are used.
func (w *wideAccs) resize(n, used int) {
	if w.layout != nil {
		old := w.First
		w.Values = w.layout.Make(n)
		preferHugePages(w.First, uintptr(w.bytes(n)))
		w.layout.CopyAll(w.First, old, used)
	}
}

// clear makes the used accumulators zero.
func (w *wideAccs) clear(used int) {
	if w.layout != nil {
		w.layout.Clear(w.First, used)
	}
}

// of returns the accumulator of a slot, wherever it is.
func (w *wideAccs) of(s *slot) unsafe.Pointer {
	if w.layout == nil {
		return s.value()
	}
	return w.At(int(*(*uint32)(s.value())))
}
