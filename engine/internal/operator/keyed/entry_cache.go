package keyed

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// EntryCache remembers a number for each long string of the source's dictionary, such as its place in a table, so that it is hashed and compared
// once. It knows the strings by their addresses. The key is one string, which may be in an Optional or a struct.
type EntryCache struct {
	task       *exec.Task
	offset     uintptr
	optional   bool
	keyer      *batch.RowKeyer // of missed
	dictionary string          // its bytes
	entries    []cachedEntry   // by offset in it, divided by minEntryBytes
	taken      int64           // from the task's share

	// Of the current vector, the keys that are not known:
	missed  [exec.VectorRows]batch.Optional[string]
	numbers []int32
}

type cachedEntry struct {
	mark  uint32 // the rest of the offset, and the length: a function may have cut the string
	value uint32
}

// minEntryBytes is the length from which a key is outside of its slot.
const minEntryBytes = 16

// NewEntryCache returns nil for other keys. Form returns the keyer that the table uses in place of the usual one.
func NewEntryCache(t *exec.Task, key []batch.KeyField, form func(*batch.RowKeyer) *batch.RowKeyer) *EntryCache {
	parts := partsOf(key)
	if len(key) != 1 || len(parts) != 1 || !parts[0].IsText() {
		return nil
	}
	optional, size := parts[0].valid != nil, unsafe.Sizeof("")
	if optional {
		size = unsafe.Sizeof(batch.Optional[string]{})
	}
	keyer, err := batch.RowKeyerOf(key[0].Type)
	if err != nil || key[0].Type.Size() != size { // the key has other fields
		return nil
	}
	e := &EntryCache{task: t, offset: key[0].Offset, optional: optional, keyer: form(&keyer)}
	t.AtEnd(func() { t.Share.Give(e.taken) })
	return e
}

// Covers reports whether the key of a record is a long string of a dictionary for which there is memory. The cache may be nil.
func (e *EntryCache) Covers(rec unsafe.Pointer) bool {
	if e == nil {
		return false
	}
	s := *(*string)(unsafe.Add(rec, e.offset))
	if entry, _ := e.entryOf(s); entry != nil || len(s) < minEntryBytes {
		return entry != nil
	}
	dictionary := e.task.DictionaryOf(s)
	size := 2 * int64(len(dictionary)) // the cache keeps it in memory
	if size == 0 || size > min(e.task.Share.Sure()/8, 1<<28) || size > e.taken && !e.task.Share.Take(size-e.taken) {
		return false
	}
	e.dictionary, e.taken = dictionary, max(e.taken, size)
	e.entries = append(e.entries[:0], make([]cachedEntry, len(dictionary)/minEntryBytes+1)...)
	return true
}

// entryOf returns nil unless a string is long, and in the dictionary.
func (e *EntryCache) entryOf(s string) (_ *cachedEntry, mark uint32) {
	offset := OffsetIn(e.dictionary, s)
	if offset >= uintptr(len(e.dictionary)) || len(s) < minEntryBytes {
		return nil, 0
	}
	return &e.entries[offset/minEntryBytes], uint32(len(s))*minEntryBytes + uint32(offset%minEntryBytes)
}

// Find stores the known values of as many records as there is room for. It returns the numbers of the other records, and fills unknown with their keys.
func (e *EntryCache) Find(recs layout.Values, values []uint32, unknown *batch.Vector) []int32 {
	clear(e.missed[:len(e.numbers)])
	keys, numbers := recs.Field(e.offset), e.numbers[:0]
	for i := range values {
		s := batch.Optional[string]{Value: *(*string)(keys.At(i)), Valid: !e.optional || (*batch.Optional[string])(keys.At(i)).Valid}
		if entry, mark := e.entryOf(s.Value); entry != nil && entry.mark == mark && s.Valid {
			values[i] = entry.value
		} else {
			e.missed[len(numbers)], numbers = s, append(numbers, int32(i))
		}
	}
	e.numbers = numbers
	e.keyer.Normalise(unknown, unsafe.Pointer(&e.missed), unsafe.Sizeof(e.missed[0]), len(numbers))
	return numbers
}

// Learn follows Find, once the caller has stored the other values too.
func (e *EntryCache) Learn(values []uint32) {
	for k, i := range e.numbers {
		if entry, mark := e.entryOf(e.missed[k].Value); entry != nil && e.missed[k].Valid {
			*entry = cachedEntry{mark, values[i]}
		}
	}
}

// Clear forgets all values.
func (e *EntryCache) Clear() { clear(e.entries) }

// OffsetIn returns where a string begins in a text. That is beyond the text unless it is a view of it.
func OffsetIn(text, s string) uintptr {
	return uintptr(unsafe.Pointer(unsafe.StringData(s))) - uintptr(unsafe.Pointer(unsafe.StringData(text)))
}
