package batch

import (
	"errors"
	"reflect"
	"sort"
	"sync"
	"unsafe"

	"fletch/internal/base/data/convert"
)

var errSameKey = errors.New("two keys of the map are stored as the same key, as NaNs are, or one time in two zones: use other keys")

// isSet reports whether a map has nothing but its keys.
func isSet(t reflect.Type) bool { return t.Elem().Kind() == reflect.Struct && t.Elem().NumField() == 0 }

// mapConversion stores a map as a slice of its entries in the order of their keys, and a set as a slice of its keys. If name is not nil,
// it converts the keys of either, and the entries have values.
func mapConversion(t reflect.Type, name *convert.Conversion) *convert.Conversion {
	m := &mapConverter{typ: t, key: t.Key(), name: name}
	if name != nil {
		m.key = name.As
	}
	entry := m.key
	if m.pairs = name != nil || !isSet(t); m.pairs {
		entry = reflect.StructOf([]reflect.StructField{
			{Name: "Key", Type: m.key, Tag: `fletch:"key"`}, {Name: "Value", Type: t.Elem(), Tag: `fletch:"value"`},
		})
	}
	if kindOf(m.key) != kindString {
		m.order = compileKey(m.key, true)
	}
	m.entries = reflect.SliceOf(entry)
	if common := commonMapOf(t); common != nil { // a plain string is its own name
		return &convert.Conversion{As: m.entries, Encode: common.encode, Decode: common.decode}
	}
	return &convert.Conversion{As: m.entries, Encode: m.encode, Decode: m.decode}
}

type mapConverter struct {
	typ, key, entries reflect.Type
	name              *convert.Conversion
	pairs             bool    // the entries have values
	order             keyCode // nil for strings
}

// split returns the key and the value of an entry.
func (m *mapConverter) split(entry reflect.Value) (key, value reflect.Value) {
	if m.pairs {
		return entry.Field(0), entry.Field(1)
	}
	return entry, reflect.Zero(m.typ.Elem())
}

func (m *mapConverter) encode(p, stored unsafe.Pointer) error {
	from := reflect.NewAt(m.typ, p).Elem()
	if from.IsNil() {
		return nil
	}
	n := from.Len()
	entries, keys := reflect.MakeSlice(m.entries, n, n), make([]string, n)
	var own reflect.Value
	if m.name != nil {
		own = reflect.New(m.typ.Key())
	}
	for i, each := 0, from.MapRange(); each.Next(); i++ {
		key, value := m.split(entries.Index(i))
		at := key.Addr().UnsafePointer()
		if m.name == nil {
			key.SetIterKey(each)
		} else {
			own.Elem().SetIterKey(each)
			if err := m.name.Encode(own.UnsafePointer(), at); err != nil {
				return err
			}
		}
		if m.pairs {
			value.SetIterValue(each)
		}
		if m.order == nil {
			keys[i] = *(*string)(at)
		} else {
			keys[i] = string(m.order.encode(nil, at))
		}
	}
	if n > 1 {
		sort.Sort(&byKey{keys, reflect.Swapper(entries.Interface())})
	}
	for i := 1; i < n; i++ {
		if keys[i] == keys[i-1] {
			return errSameKey
		}
	}
	*(*sliceHeader)(stored) = sliceHeader{entries.UnsafePointer(), n, n}
	return nil
}

// byKey sorts entries by the bytes of their keys.
type byKey struct {
	keys []string
	swap func(i, j int)
}

func (s *byKey) Len() int           { return len(s.keys) }
func (s *byKey) Less(i, j int) bool { return s.keys[i] < s.keys[j] }
func (s *byKey) Swap(i, j int)      { s.keys[i], s.keys[j] = s.keys[j], s.keys[i]; s.swap(i, j) }

// decode keeps the last value of a key that a file has twice.
func (m *mapConverter) decode(stored, p unsafe.Pointer) error {
	entries := reflect.NewAt(m.entries, stored).Elem()
	if entries.IsNil() {
		return nil
	}
	to := reflect.MakeMapWithSize(m.typ, entries.Len())
	for i := range entries.Len() {
		key, value := m.split(entries.Index(i))
		if m.name != nil {
			own := reflect.New(m.typ.Key())
			if err := m.name.Decode(key.Addr().UnsafePointer(), own.UnsafePointer()); err != nil {
				return err
			}
			key = own.Elem()
		}
		to.SetMapIndex(key, value)
	}
	reflect.NewAt(m.typ, p).Elem().Set(to)
	return nil
}

// keyConversion returns the conversion of a type in keys, if it has one.
func keyConversion(t reflect.Type) (conversion, bool) {
	c := convert.Of(t, convert.Key)
	if c == nil && t.Kind() == reflect.Map {
		c = mapConversion(t, nil)
	}
	return conversion{Conversion: c, typ: t}, c != nil
}

// isConverted reports whether a type is stored as another one, so that its structure says nothing about its values.
func isConverted(t reflect.Type) bool {
	is, known := convertedTypes.Load(t)
	if !known {
		is = convert.Of(t, convert.Shuffle) != nil
		convertedTypes.Store(t, is)
	}
	return is.(bool)
}

// convertedTypes caches isConverted, which a checked run asks for each value.
var convertedTypes sync.Map
