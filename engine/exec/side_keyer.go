package exec

import (
	"unsafe"

	"fletch/engine/batch"
)

// sideKeyer normalises the keys of a Side for one goroutine.
type sideKeyer struct {
	side    *Side
	keyer   *batch.RowKeyer
	numbers []int32        // of the records that have a key
	keyed   unsafe.Pointer // copies of them
}

func (s *Side) newKeyer() *sideKeyer { return &sideKeyer{side: s, keyer: s.keyer.Clone()} }

// normalise fills v with the keys of n adjacent records. Those without a key get the empty one: what their Optionals hold is not a value, and
// its type may refuse to encode it.
func (k *sideKeyer) normalise(v *batch.Vector, first unsafe.Pointer, n int) {
	typ := k.side.Type
	k.numbers = k.numbers[:0]
	for i := 0; i < n && k.side.valid != nil; i++ {
		if k.side.hasKey(typ.values(first).At(i)) {
			k.numbers = append(k.numbers, int32(i))
		}
	}
	if k.side.valid == nil || len(k.numbers) == n {
		k.keyer.Normalise(v, first, typ.Size, n)
		return
	}
	if k.keyed == nil {
		k.keyed = typ.Make(vectorRows).First
	}
	typ.Gather(k.keyed, typ.values(first), k.numbers)
	k.keyer.Normalise(v, k.keyed, typ.Size, len(k.numbers))
	typ.Clear(k.keyed, len(k.numbers))
	v.Spread(k.numbers, n)
}
