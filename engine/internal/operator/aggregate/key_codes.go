package aggregate

import (
	"reflect"
	"strings"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// keyCodes remembers the places of keys in a combiner's table, if each field of the key has few values: integers in a small range, or strings
// of a file's dictionary. It numbers the values of each field, and these numbers together index an array. So known keys are neither
// normalised nor hashed. It is only a cache: the table has the same keys without it.
type keyCodes struct {
	task   *exec.Task
	fields []codedField
	places []uint32 // by code: the place plus one, or zero
	moves  int      // of the table, when places were found
	codes  [exec.VectorRows]uint32
	taken  int64 // from the task's share
	missed int   // vectors in a row that had no codes
}

// codedField numbers the values of one field from 0 to size-1.
type codedField struct {
	batch.KeyField
	size   uint32
	lowest int64 // the integer with the number 0

	numbers    map[string]uint32 // of the strings that are not empty; they outlast the dictionaries
	dictionary string            // the bytes of the current one
	byOffset   []uint32          // for a string of it: its number times 256, plus its length
}

const (
	maxCodes           = 1 << 16
	maxCodedFields     = 8       // an Optional is two
	maxCodedStrings    = 1 << 10 // of a field
	maxCodedDictionary = 16 << 10
	// codedAfter is the number of records from which the cache may be worth its memory.
	codedAfter = 16 * exec.VectorRows
	// maxMissed is the number of vectors in a row without codes after which no more are expected.
	maxMissed = 1 << 10
	// codedFieldBytes is the most memory of a field of strings.
	codedFieldBytes = 5*maxCodedDictionary + maxCodedStrings*(256+48)
)

// newKeyCodes returns nil if a key has other fields, or the share has little memory.
func newKeyCodes(t *exec.Task, key []batch.KeyField) *keyCodes {
	k := &keyCodes{task: t}
	for _, f := range key {
		for _, leaf := range layout.Leaves(f.Type, nil) {
			kind := leaf.Type.Kind()
			if len(k.fields) == maxCodedFields || kind > reflect.Uint64 && kind != reflect.String {
				return nil
			}
			field := batch.KeyField{Offset: f.Offset + leaf.Offset, Type: leaf.Type}
			k.fields = append(k.fields, codedField{KeyField: field})
		}
	}
	bytes := 4*maxCodes + codedFieldBytes*int64(len(k.fields))
	if len(k.fields) == 0 || bytes > t.Share.Sure()/32 || !t.Share.Take(bytes) {
		return nil
	}
	k.taken = bytes
	t.AtEnd(k.release)
	return k
}

func (k *keyCodes) release() {
	k.task.Share.Give(k.taken)
	*k = keyCodes{task: k.task}
}

// The results of keyCodes.code.
type coding int

const (
	coded    coding = iota
	uncoded         // these records have no codes, but later ones may
	hopeless        // there are too many values, or no dictionaries
)

// code computes the codes of n records.
func (k *keyCodes) code(recs layout.Values, n int) coding {
	codes, all := k.codes[:n], uint64(1)
	clear(codes)
	for i := range k.fields {
		f := &k.fields[i]
		size := f.size
		var result coding
		if f.Type.Kind() == reflect.String {
			result = f.strings(k.task, recs.Field(f.Offset), codes, uint32(all))
		} else {
			result = f.integers(recs.Field(f.Offset), codes, uint32(all))
		}
		if f.size != size {
			k.places = k.places[:0]
		}
		if all *= uint64(f.size); all > maxCodes {
			return hopeless
		}
		if result != coded {
			if k.missed++; k.missed == maxMissed {
				return hopeless
			}
			return result
		}
	}
	if k.missed = 0; len(k.places) == 0 {
		k.places = append(k.places, make([]uint32, all)...)
	}
	return coded
}

// integers adds the number of each value, times a factor, to its code. If one is out of range, it widens the range instead.
func (f *codedField) integers(values layout.Values, codes []uint32, factor uint32) coding {
	var all [exec.VectorRows]int64
	keyed.Widen(f.Type.Kind(), all[:len(codes)], values)
	lowest, beyond := f.lowest, uint64(0)
	for i := range codes {
		number := uint64(all[i] - lowest)
		codes[i] += uint32(number) * factor
		beyond |= number
	}
	if beyond < uint64(f.size) { // which is a power of two
		return coded
	}
	if f.size == 0 {
		f.lowest, f.size = all[0], 1
	}
	for _, v := range all[:len(codes)] {
		for uint64(v-f.lowest) >= uint64(f.size) {
			if f.size == maxCodes {
				return hopeless
			}
			if v < f.lowest {
				f.lowest -= int64(f.size)
			}
			f.size *= 2
		}
	}
	return uncoded
}

// strings is integers for strings. It knows them by their addresses.
func (f *codedField) strings(t *exec.Task, values layout.Values, codes []uint32, factor uint32) coding {
	f.size = max(f.size, 1)
	for i, changes := 0, 0; changes < 2; { // each change of the dictionary clears byOffset
		base, byOffset := uintptr(unsafe.Pointer(unsafe.StringData(f.dictionary))), f.byOffset
		for ; i < len(codes); i++ {
			s := *(*string)(values.At(i))
			offset := uintptr(unsafe.Pointer(unsafe.StringData(s))) - base
			if offset < uintptr(len(byOffset)) && int(byOffset[offset]&255) == len(s) && s != "" {
				codes[i] += byOffset[offset] >> 8 * factor
			} else if s != "" {
				break
			}
		}
		if i == len(codes) {
			return coded
		}
		if result := f.learn(t, *(*string)(values.At(i))); result != coded {
			return result
		}
		if uintptr(unsafe.Pointer(unsafe.StringData(f.dictionary))) != base {
			changes++
		}
	}
	return uncoded
}

// learn notes the number of a string, if it is in one of the source's current dictionaries.
func (f *codedField) learn(t *exec.Task, s string) coding {
	if len(s) >= 256 {
		return uncoded
	}
	if keyed.OffsetIn(f.dictionary, s) >= uintptr(len(f.dictionary)) {
		dictionary := t.DictionaryOf(s)
		if dictionary == "" || len(dictionary) > maxCodedDictionary {
			return uncoded
		}
		f.dictionary, f.byOffset = dictionary, append(f.byOffset[:0], make([]uint32, len(dictionary))...)
	}
	offset := keyed.OffsetIn(f.dictionary, s)
	number, known := f.numbers[s]
	if !known {
		if number = uint32(len(f.numbers) + 1); number == maxCodedStrings {
			return hopeless
		}
		if f.numbers == nil {
			f.numbers = map[string]uint32{}
		}
		f.numbers[strings.Clone(s)] = number
	}
	if f.byOffset[offset] = number<<8 | uint32(len(s)); number == f.size {
		f.size *= 2
	}
	return coded
}

// find stores the places of the coded records, and reports whether all are known.
func (k *keyCodes) find(table *hashtable.Table, at []uint32) bool {
	if k.moves != table.Moves() {
		return false
	}
	places, unknown := k.places, uint32(0)
	for i, code := range k.codes[:len(at)] {
		at[i] = places[code] - 1
		unknown |= at[i]
	}
	return int32(unknown) >= 0
}

// remember notes the places of the coded records.
func (k *keyCodes) remember(table *hashtable.Table, at []uint32) {
	if k.moves != table.Moves() {
		k.moves = table.Moves()
		clear(k.places)
	}
	for i, code := range k.codes[:len(at)] {
		k.places[code] = at[i] + 1
	}
}
