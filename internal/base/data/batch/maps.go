package batch

import (
	"cmp"
	"encoding/binary"
	"errors"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/gomap"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zerocopy"
)

var errSameKey = errors.New("two keys of the map are stored as the same key, as NaNs are, or one time in two zones: use other keys")

// mapType is a type of maps, with the order of their keys.
type mapType struct {
	gomap.Type
	entry *layout.Layout // it begins with the key
	order keyCode        // nil for strings
	// distinct is set if different keys are never stored as the same one. Otherwise only sorting finds that out.
	distinct bool
}

// newMapType returns the type of maps whose keys are stored as name converts them. Name may be nil.
func newMapType(t reflect.Type, name *convert.Conversion) *mapType {
	m := &mapType{Type: gomap.Of(t), entry: layout.Of(gomap.EntryOf(t)), distinct: name == nil && exact(t.Key())}
	if name != nil {
		m.order = convertedCode{conversion{Conversion: name, typ: t.Key()}, compileKey(name.As, true)}
	} else if kindOf(t.Key()) != kindString {
		m.order = compileKey(t.Key(), true)
	}
	return m
}

// mapEntries is a list of the entries of maps, whose memory is used again. It is for one goroutine.
type mapEntries struct {
	*mapType
	sorted bool        // the entries of each map are in the order of their keys
	list   sliceHeader // zero beyond its length
	part   sliceHeader // of list; a local variable would escape

	// These are for sorting.
	keys    []entryKey
	encoded []byte
	spare   unsafe.Pointer // an entry
}

// entryKey is the key of the entry at an index.
type entryKey struct {
	prefix uint64 // of text; most comparisons end here
	text   string
	index  int
}

// keptEntries is how many entries are handled at a time, and how many a list keeps room for.
const keptEntries = 256

func (e *mapEntries) values() layout.Values {
	return layout.Values{First: e.list.data, Stride: e.entry.Size}
}

// reserve makes room for n entries in an empty list.
func (e *mapEntries) reserve(n int) {
	if n > e.list.cap || e.list.data == nil {
		e.list = sliceHeader{data: e.entry.Make(n).First, cap: n}
	}
}

// resize makes an empty list have n zero entries.
func (e *mapEntries) resize(n int) {
	if n > e.list.cap {
		e.reserve(max(n, min(2*e.list.cap, keptEntries)))
	}
	e.list.len = n
}

// clear empties the list.
func (e *mapEntries) clear() {
	const keptBytes = 256 << 10 // nothing counts them
	if uintptr(e.list.cap)*(e.entry.Size+unsafe.Sizeof(entryKey{}))+uintptr(cap(e.encoded)) > keptBytes {
		*e = mapEntries{mapType: e.mapType, sorted: e.sorted}
	} else if e.list.len > 0 {
		e.entry.Clear(e.list.data, e.list.len)
		e.list.len = 0
	}
}

// add appends the entries of the map at p.
func (e *mapEntries) add(p unsafe.Pointer) error {
	first := e.list.len
	e.Append(unsafe.Pointer(&e.list), p)
	if n := e.list.len - first; n > 1 && (e.sorted || !e.distinct) {
		return e.sort(layout.Values{First: e.values().At(first), Stride: e.entry.Size}, n)
	}
	return nil
}

func (e *mapEntries) sort(entries layout.Values, n int) error {
	e.keys, e.encoded = e.keys[:0], e.encoded[:0]
	for i := range n {
		text := e.keyOf(entries.At(i))
		var prefix [8]byte
		copy(prefix[:], text)
		e.keys = append(e.keys, entryKey{binary.BigEndian.Uint64(prefix[:]), text, i})
	}
	defer clear(e.keys)
	slices.SortFunc(e.keys, func(a, b entryKey) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		return strings.Compare(a.text, b.text)
	})
	for i := 1; i < n && !e.distinct; i++ {
		if e.keys[i].text == e.keys[i-1].text {
			return errSameKey
		}
	}
	e.permute(entries)
	return nil
}

// keyOf returns the bytes by which an entry is sorted.
func (e *mapEntries) keyOf(entry unsafe.Pointer) string {
	if e.order == nil {
		return *(*string)(entry)
	}
	start := len(e.encoded)
	e.encoded = e.order.encode(e.encoded, entry)
	return zerocopy.String(e.encoded[start:])
}

// permute moves the entries to the places of their keys, a cycle at a time.
func (e *mapEntries) permute(entries layout.Values) {
	if e.spare == nil {
		e.spare = e.entry.Make(1).First
	}
	for first := range e.keys {
		if e.keys[first].index == first {
			continue
		}
		e.entry.Copy(e.spare, entries.At(first))
		to := first
		for from := e.keys[to].index; from != first; from = e.keys[to].index {
			e.entry.Copy(entries.At(to), entries.At(from))
			e.keys[to].index = to
			to = from
		}
		e.entry.Copy(entries.At(to), e.spare)
		e.keys[to].index = to
	}
	e.entry.Clear(e.spare, 1)
}

// make stores at p a map with the entries from one index up to another. Of equal keys, which a file may have, the last
// one counts.
func (e *mapEntries) make(p unsafe.Pointer, from, to int) {
	e.part = sliceHeader{}
	if to > from {
		e.part = sliceHeader{e.values().At(from), to - from, to - from}
	}
	e.Make(p, unsafe.Pointer(&e.part))
}
