package exec

import (
	"reflect"
	"unsafe"
)

// directIndex finds the groups of integer keys without a hash table. Such keys are often consecutive, so an array with an entry for each
// number between the lowest and the highest key is smaller than a table, and faster.
type directIndex struct {
	kind   integerKind
	lowest uint64
	groups []uint32 // by key, from the lowest one: one more than the number of its group; zero if there is none
}

// integerKind says how an integer lies in memory. Signed integers are moved so that they compare as unsigned ones.
type integerKind struct {
	bytes  uintptr // zero for a type that is not an integer
	signed bool
}

func integerKindOf(t reflect.Type) integerKind {
	switch t.Kind() {
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return integerKind{t.Size(), true}
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return integerKind{t.Size(), false}
	default:
		return integerKind{}
	}
}

// appendTo appends the n integers at first, first+stride, ... to keys.
func (k integerKind) appendTo(keys []uint64, first unsafe.Pointer, stride uintptr, n int) []uint64 {
	sign := uint64(0)
	if k.signed {
		sign = 1 << (8*k.bytes - 1)
	}
	for i := range n {
		p := unsafe.Add(first, uintptr(i)*stride)
		var v uint64
		switch k.bytes {
		case 1:
			v = uint64(*(*uint8)(p))
		case 2:
			v = uint64(*(*uint16)(p))
		case 4:
			v = uint64(*(*uint32)(p))
		default:
			v = *(*uint64)(p)
		}
		keys = append(keys, v^sign)
	}
	return keys
}

// directPlaces is how many places a directIndex may have for each key.
const directPlaces = 8

// directBytes is the most memory that an index of n keys takes.
func directBytes(n int) int64 { return 4 * directPlaces * int64(n) }

// bytes returns the memory of the index, which may be nil.
func (x *directIndex) bytes() int64 {
	if x == nil {
		return 0
	}
	return 4 * int64(len(x.groups))
}

// newDirectIndex returns the index of keys with their groups, or nil if the keys are too far apart.
func newDirectIndex(kind integerKind, keys []uint64, groups []uint32) *directIndex {
	if len(keys) == 0 {
		return nil
	}
	lowest, highest := keys[0], keys[0]
	for _, k := range keys {
		lowest, highest = min(lowest, k), max(highest, k)
	}
	if highest-lowest >= uint64(len(keys))*directPlaces {
		return nil
	}
	x := &directIndex{kind: kind, lowest: lowest, groups: make([]uint32, highest-lowest+1)}
	for i, k := range keys {
		x.groups[k-lowest] = groups[i] + 1
	}
	return x
}

// find looks up the keys at first, first+stride, ... It uses keys as scratch memory, which it returns.
func (x *directIndex) find(keys []uint64, first unsafe.Pointer, stride uintptr, groups []uint32, found []bool) []uint64 {
	keys = x.kind.appendTo(keys[:0], first, stride, len(found))
	all, lowest := x.groups, x.lowest
	groups = groups[:len(keys)]
	for i, k := range keys {
		group := uint32(0)
		if k -= lowest; k < uint64(len(all)) {
			group = all[k]
		}
		groups[i], found[i] = group-1, group > 0
	}
	return keys
}
