package lookup

import (
	"hash/maphash"
	"math/bits"
	"reflect"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zerocopy"
)

// index finds the number of a record by the bytes of its key. It uses linear probing, and is at most half full. Unlike
// a Go map or a hashtable.Table, it holds no second copy of the keys.
type index struct {
	keys keys
	seed maphash.Seed
	// A slot is zero, or has the low bits of a key's hash above the number of its record plus one.
	slots []uint64
}

const (
	numberBits = 40
	numberMask = 1<<numberBits - 1
	// indexBytes is the memory of the slots for one record.
	indexBytes = 16
)

func newIndex(keys keys, records int) index {
	return index{keys: keys, seed: maphash.MakeSeed(), slots: make([]uint64, 2*records+1)}
}

// add adds a record unless an earlier one has its key. It returns the number of the first record with that key.
func (x *index) add(number int) (first int) {
	slot, tag := x.locate(x.keys.at(number))
	if *slot == 0 {
		*slot = tag | uint64(number+1)
	}
	return int(*slot&numberMask) - 1
}

func (x *index) find(key string) (number int, ok bool) {
	slot, _ := x.locate(key)
	return int(*slot&numberMask) - 1, *slot != 0
}

// locate returns the slot that has a key, or else the empty one where it belongs, and the key's bits of a slot.
func (x *index) locate(key string) (slot *uint64, tag uint64) {
	hash := maphash.String(x.seed, key)
	tag = hash << numberBits
	place, _ := bits.Mul64(hash, uint64(len(x.slots)))
	for {
		slot = &x.slots[place]
		if *slot == 0 || *slot&^numberMask == tag && x.keys.at(int(*slot&numberMask)-1) == key {
			return slot, tag
		}
		if place++; place == uint64(len(x.slots)) {
			place = 0
		}
	}
}

// keys has the bytes of the records' keys. Strings, and keys that consist of integers, are plain: their own bytes are
// equal if and only if they are, so they are read from the records. Other keys are encoded.
type keys struct {
	records     layout.Values // their first field is the key
	areStrings  bool
	integerSize int // zero for other keys

	encoded []byte
	ends    []int // of each key in encoded
}

// newKeys returns the keys of a type. isExact is that of its keyer.
func newKeys(records layout.Values, typ reflect.Type, isExact bool) keys {
	k := keys{records: records, areStrings: isExact && typ.Kind() == reflect.String}
	if isExact && integerBytes(typ) == typ.Size() { // it has no padding
		k.integerSize = int(typ.Size())
	}
	return k
}

// integerBytes returns how many bytes of a value belong to integers.
func integerBytes(typ reflect.Type) (bytes uintptr) {
	switch zero := reflect.Zero(typ); {
	case zero.CanInt(), zero.CanUint():
		return typ.Size()
	case typ.Kind() == reflect.Array:
		return uintptr(typ.Len()) * integerBytes(typ.Elem())
	case typ.Kind() == reflect.Struct:
		for field := range typ.Fields() {
			bytes += integerBytes(field.Type)
		}
	}
	return bytes
}

func (k *keys) arePlain() bool { return k.areStrings || k.integerSize > 0 }

// plain returns the bytes of a plain key.
func (k *keys) plain(key unsafe.Pointer) string {
	if k.areStrings {
		return *(*string)(key)
	}
	return unsafe.String((*byte)(key), k.integerSize)
}

// encode precedes the first use of a record's key. It is called for each record in turn.
func (k *keys) encode(keyer *batch.RowKeyer, number int) {
	if !k.arePlain() {
		k.encoded = keyer.Append(k.encoded, k.records.At(number))
		k.ends = append(k.ends, len(k.encoded))
	}
}

func (k *keys) at(number int) string {
	if k.arePlain() {
		return k.plain(k.records.At(number))
	}
	begin := 0
	if number > 0 {
		begin = k.ends[number-1]
	}
	return zerocopy.String(k.encoded[begin:k.ends[number]])
}

// bytes returns the memory of the encoded keys.
func (k *keys) bytes() int64 { return int64(cap(k.encoded) + cap(k.ends)*bits.UintSize/8) }
