package batch

import (
	"cmp"
	"math"
	"reflect"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/gomap"
)

// mapColumn holds maps as lists of their entries; nil is null.
type mapColumn struct {
	listColumn
	maps   *mapType
	sorted bool
	place  conversion // for errors; it has only a type and a field
}

// nameColumn holds the keys of a map as the names of an object. Unlike other converted values, they have no marks.
type nameColumn struct{ convertedColumn }

// entries compiles a map.
func (c *compiler) entries(t reflect.Type, form convert.Form) (column, error) {
	if _, err := c.element(t.Key(), shuffled{}); err != nil {
		return nil, err
	}
	if k := t.Key().Kind(); k == reflect.Pointer || k == reflect.Interface || convert.IsOptional(t.Key()) {
		return nil, c.refuse(t, "has keys that may be null; use a map with other keys, or a slice of engine.KV")
	}
	name, pair := form.MapKey(t.Key()), gomap.EntryOf(t)
	place := conversion{typ: t, field: strings.Join(c.path, ".")}
	hasValues := name != nil || !gomap.IsSet(t)
	if t.Key() == reflect.TypeFor[string]() { // it is its own name
		name = nil
	}
	key, err := c.mapKey(t.Key(), name, place, form)
	entry := field{name: "item", column: key}
	if hasValues {
		value, errValue := c.element(t.Elem(), form)
		fields := []field{{name: "key", column: key}, {name: "value", column: value}}
		if !gomap.IsSet(t) {
			fields[1].offset = pair.Field(1).Offset
		}
		entry, err = field{name: convert.Entries, column: structColumn{fields}}, cmp.Or(err, errValue)
	}
	if err != nil {
		return nil, err
	}
	c.conversions++
	c.maps++
	list := listColumn{slice: reflect.SliceOf(pair), element: entry}
	return mapColumn{listColumn: list, maps: newMapType(t, name), sorted: !c.unsorted, place: place}, nil
}

// mapKey compiles the keys of the map at a place. They are stored as name converts them, unless that is nil.
func (c *compiler) mapKey(t reflect.Type, name *convert.Conversion, place conversion, form convert.Form) (column, error) {
	if name == nil {
		return c.element(t, form)
	}
	stored, err := c.element(name.As, form)
	return nameColumn{convertedColumn{conversion{name, t, place.field}, stored}}, err
}

func (c mapColumn) appender(mem memory.Allocator) appender {
	lists := c.listColumn.appender(mem).(*listAppender)
	return &mapAppender{listAppender: lists, place: c.place, entries: mapEntries{mapType: c.maps, sorted: c.sorted}}
}

func (c mapColumn) reader() reader {
	return &mapReader{listReader: c.listColumn.reader().(*listReader), entries: mapEntries{mapType: c.maps}}
}

type mapAppender struct {
	*listAppender
	place   conversion
	entries mapEntries // of the maps that the elements' appender has not had yet
}

func (a *mapAppender) append(base unsafe.Pointer, stride uintptr, n int) error {
	defer a.entries.clear()
	ends := a.offsets.extend(n)
	for i := range n {
		p := unsafe.Add(base, uintptr(i)*stride)
		a.valid.append(!gomap.IsNil(p))
		if err := a.add(p); err != nil {
			return err
		}
		pending := a.entries.list.len
		if a.elements+pending > math.MaxInt32 {
			return ErrTooLarge
		}
		ends[i] = int32(a.elements + pending)
		if pending >= keptEntries || i == n-1 && pending > 0 {
			if err := a.element.append(a.entries.list.data, a.size, pending); err != nil {
				return err
			}
			a.elements += pending
			a.entries.clear()
		}
	}
	return nil
}

// add adds the entries of the map at p, which may be nil.
func (a *mapAppender) add(p unsafe.Pointer) (err error) {
	if gomap.IsNil(p) {
		return nil
	}
	if a.entries.distinct { // encoding such keys can't fail
		return a.entries.add(p)
	}
	refused := Catch(func() { err = a.entries.add(p) })
	if err != nil {
		return &ValueError{a.place.typ, a.place.field, err}
	}
	return refused
}

type mapReader struct {
	*listReader
	entries mapEntries
}

// read decodes the entries of several maps at a time.
func (r *mapReader) read(base unsafe.Pointer, stride uintptr, from, n int) {
	defer r.entries.clear()
	offsets := r.offsets[from:][:n+1]
	for row := 0; row < n; {
		first, end := int(offsets[row]), row+1
		for end < n && int(offsets[end+1])-first <= keptEntries {
			end++
		}
		if count := int(offsets[end]) - first; count > 0 {
			r.entries.resize(count)
			r.element.read(r.entries.list.data, r.entries.entry.Size, first, count)
		}
		for ; row < end; row++ {
			if p := unsafe.Add(base, uintptr(row)*stride); r.valid.at(from + row) {
				r.entries.make(p, int(offsets[row])-first, int(offsets[row+1])-first)
			} else {
				*(*unsafe.Pointer)(p) = nil
			}
		}
		r.entries.clear()
	}
}
