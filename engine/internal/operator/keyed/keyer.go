package keyed

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

// Keyer normalises the keys of a Side for one goroutine.
type Keyer struct {
	Side     *Side
	RowKeyer *batch.RowKeyer
	numbers  []int32        // of the records that have a key
	keyed    unsafe.Pointer // copies of them
}

// NewKeyer returns a keyer for one goroutine.
func (s *Side) NewKeyer() *Keyer { return &Keyer{Side: s, RowKeyer: s.RowKeyer.Clone()} }

// NewCompactKeyer is NewKeyer for keys that decide no partition.
func (s *Side) NewCompactKeyer() *Keyer { return &Keyer{Side: s, RowKeyer: new(s.RowKeyer.Compact())} }

// Normalise fills v with the keys of n adjacent records. Those without a key get the empty one: what their Optionals hold is not a value, and
// its type may refuse to encode it.
func (k *Keyer) Normalise(v *batch.Vector, first unsafe.Pointer, n int) {
	typ := k.Side.Type
	k.numbers = k.numbers[:0]
	for i := 0; i < n && k.Side.Valid != nil; i++ {
		if k.Side.HasKey(typ.Values(first).At(i)) {
			k.numbers = append(k.numbers, int32(i))
		}
	}
	if k.Side.Valid == nil || len(k.numbers) == n {
		k.RowKeyer.Normalise(v, first, typ.Size, n)
		return
	}
	if k.keyed == nil {
		k.keyed = typ.Make(exec.VectorRows).First
	}
	typ.Gather(k.keyed, typ.Values(first), k.numbers)
	k.RowKeyer.Normalise(v, k.keyed, typ.Size, len(k.numbers))
	typ.Clear(k.keyed, len(k.numbers))
	v.Spread(k.numbers, n)
}
