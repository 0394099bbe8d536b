package fold

import (
	"cmp"
	"hash/maphash"
	"math/bits"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zerocopy"
)

// Set has the loops that make a set of n adjacent values of any type. They compare values as keys, and may be called
// concurrently.
type Set struct {
	// Exact is set if equal values can't be told apart, as 0 and -0 can.
	Exact bool
	// Distinct moves the first of each value to the front, keeping their order, and returns their number.
	Distinct func(first unsafe.Pointer, n int) int
	// Sort sorts values that are distinct.
	Sort func(first unsafe.Pointer, n int)
}

// SetOf returns the loops of a type. The error says why it can't be a key.
func SetOf(t reflect.Type) (Set, error) {
	keyer, err := batch.RowKeyerOf(t)
	if err != nil {
		return Set{}, err
	}
	if basic := Of(t).set; basic.Exact && keyer.Exact() { // a type with a codec is not exact
		return basic, nil
	}
	coded := &codedSet{keyer: keyer, Layout: layout.Of(t)}
	return Set{Exact: keyer.Exact(), Distinct: coded.distinct, Sort: coded.sort}, nil
}

// basicSet returns the loops for values that Go compares as keys do.
func basicSet[E cmp.Ordered]() Set {
	return Set{
		Exact:    true,
		Distinct: func(first unsafe.Pointer, n int) int { return distinct(unsafe.Slice((*E)(first), n), nil) },
		Sort:     func(first unsafe.Pointer, n int) { slices.Sort(unsafe.Slice((*E)(first), n)) },
	}
}

var setSeed = maphash.MakeSeed()

// distinct implements Set.Distinct. It reports each move to moved, unless that is nil. It has a table of its own,
// because most sets are small, and making a map would take longer than the work.
func distinct[E comparable](values []E, moved func(to, from int)) (kept int) {
	var small [256]uint32
	slots := small[:] // each has the place of a kept value plus one, or zero
	if size := 2 << bits.Len(uint(len(values))); size > len(small) {
		slots = make([]uint32, size)
	}
	mask := uint64(len(slots) - 1)
	for i, v := range values {
		at := maphash.Comparable(setSeed, v) & mask
		for slots[at] != 0 && values[slots[at]-1] != v {
			at = (at + 1) & mask
		}
		if slots[at] != 0 {
			continue
		}
		values[kept] = v
		if moved != nil {
			moved(kept, i)
		}
		kept++
		slots[at] = uint32(kept)
	}
	return kept
}

// codedSet compares values by their normalised keys.
type codedSet struct {
	*layout.Layout
	keyer batch.RowKeyer
}

// keys returns the keys of n values.
func (s *codedSet) keys(values layout.Values, n int) []string {
	keys := make([]string, n)
	buf := make([]byte, 0, n*int(s.Size))
	for i := range keys {
		start := len(buf)
		buf = s.keyer.Append(buf, values.At(i)) // if it moves, earlier keys stay in the old buffer
		keys[i] = zerocopy.String(buf[start:])
	}
	return keys
}

func (s *codedSet) distinct(first unsafe.Pointer, n int) int {
	values := layout.Values{First: first, Stride: s.Size}
	return distinct(s.keys(values, n), func(to, from int) { s.Copy(values.At(to), values.At(from)) })
}

func (s *codedSet) sort(first unsafe.Pointer, n int) {
	values := layout.Values{First: first, Stride: s.Size}
	keys, order := s.keys(values, n), make([]int32, n)
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortFunc(order, func(a, b int32) int { return strings.Compare(keys[a], keys[b]) })
	sorted := s.Make(n).First
	s.Gather(sorted, values, order)
	s.CopyAll(first, sorted, n)
}
