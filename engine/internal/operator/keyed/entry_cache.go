package aggregate

import (
	"reflect"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/layout"
)

// entryPlaces remembers the places in a combiner's table of the long strings in a large dictionary, if the key is one string, which may be in an
// Optional or a struct. So each entry
// is hashed and compared once. It knows the strings by their addresses, and is only a cache, as keyCodes is for small dictionaries.
type entryPlaces struct {
	task       *exec.Task
	keyer      batch.RowKeyer // of missed
	optional   bool
	dictionary string       // its bytes
	places     []entryPlace // by offset in it, divided by minEntryBytes
	moves      int          // of the table, when places were found
	taken      int64        // from the task's share

	// Of the current vector, the keys whose places are not known:
	missed  [exec.VectorRows]batch.Optional[string]
	numbers [exec.VectorRows]int32
	at      [exec.VectorRows]uint32
	fresh   [exec.VectorRows]bool
}

type entryPlace struct {
	mark  uint32 // the rest of the offset, and the length: a function may have cut the string
	place uint32
}

// minEntryBytes is the length from which a key is outside of its slot.
const minEntryBytes = 16

// newEntryPlaces returns nil for other keys.
func newEntryPlaces(t *exec.Task, key []batch.KeyField) *entryPlaces {
	if len(key) != 1 {
		return nil
	}
	inner := key[0].Type
	for inner.Kind() == reflect.Struct && inner.NumField() == 1 {
		inner = inner.Field(0).Type
	}
	keyer, err := batch.RowKeyerOf(key[0].Type)
	e := &entryPlaces{task: t, keyer: *Form(t, &keyer), optional: inner == reflect.TypeFor[batch.Optional[string]]()}
	if err != nil || !e.optional && inner.Kind() != reflect.String {
		return nil
	}
	t.AtEnd(func() { t.Share.Give(e.taken) })
	return e
}

// of returns nil unless a string is long, and in the dictionary.
func (e *entryPlaces) of(s string) (_ *entryPlace, mark uint32) {
	offset := offsetIn(e.dictionary, s)
	if offset >= uintptr(len(e.dictionary)) || len(s) < minEntryBytes {
		return nil, 0
	}
	return &e.places[offset/minEntryBytes], uint32(len(s))*minEntryBytes + uint32(offset%minEntryBytes)
}

// covers reports whether a string has an entry, if necessary in another of the source's dictionaries.
func (e *entryPlaces) covers(s string) bool {
	if p, _ := e.of(s); p != nil || len(s) < minEntryBytes {
		return p != nil
	}
	dictionary := e.task.DictionaryOf(s)
	bytes := 2 * int64(len(dictionary)) // the cache keeps it in memory
	if bytes == 0 || bytes > min(e.task.Share.Sure()/8, 1<<28) || bytes > e.taken && !e.task.Share.Take(bytes-e.taken) {
		return false
	}
	e.dictionary, e.taken = dictionary, max(e.taken, bytes)
	e.places = append(e.places[:0], make([]entryPlace, len(dictionary)/minEntryBytes+1)...)
	return true
}

// locateEntries fills c.at and c.fresh for n records, as Table.Locate would. It returns false, and adds no key, if the cache does not apply.
func (c *combiner) locateEntries(recs layout.Values, n int) bool {
	e, keys := c.entries, recs.Field(c.keyed.Key[0].Offset)
	if c.table.Slots() == 0 || !e.covers(*(*string)(keys.First)) {
		return false
	}
	if e.moves != c.table.Moves() {
		e.moves = c.table.Moves()
		clear(e.places)
	}
	missed := 0
	for i := range n {
		s := batch.Optional[string]{Value: *(*string)(keys.At(i)), Valid: !e.optional || (*batch.Optional[string])(keys.At(i)).Valid}
		if p, mark := e.of(s.Value); p != nil && p.mark == mark && s.Valid {
			c.at[i], c.fresh[i] = p.place, false
		} else {
			e.missed[missed], e.numbers[missed] = s, int32(i)
			missed++
		}
	}
	defer clear(e.missed[:missed])
	e.keyer.Normalise(&c.keys, unsafe.Pointer(&e.missed), unsafe.Sizeof(e.missed[0]), missed)
	if !c.table.Reserve(&c.keys) || c.table.Clustered() || e.moves != c.table.Moves() {
		return false
	}
	c.table.Locate(&c.keys, e.at[:], e.fresh[:])
	for k, i := range e.numbers[:missed] {
		c.at[i], c.fresh[i] = e.at[k], e.fresh[k]
		if p, mark := e.of(e.missed[k].Value); p != nil && e.missed[k].Valid {
			*p = entryPlace{mark, e.at[k]}
		}
	}
	return true
}

// offsetIn returns where a string begins in a text. That is beyond the text unless it is a view of it.
func offsetIn(text, s string) uintptr {
	return uintptr(unsafe.Pointer(unsafe.StringData(s))) - uintptr(unsafe.Pointer(unsafe.StringData(text)))
}
