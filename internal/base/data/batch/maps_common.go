package batch

import (
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"fletch/internal/base/data/convert"
)

// commonMap handles the most common types of maps without reflection, which takes several times as long.
type commonMap interface {
	encode(p, stored unsafe.Pointer) error
	decode(stored, p unsafe.Pointer) error
	// pointed counts what the entries point to. Either function may be nil.
	pointed(key, value pointed) pointed
}

// commonMapOf returns nil for a map of another type.
func commonMapOf(t reflect.Type) commonMap {
	if t.Key() != reflect.TypeFor[string]() {
		return nil
	}
	switch t.Elem() {
	case reflect.TypeFor[string]():
		return stringMap[string]{}
	case reflect.TypeFor[any]():
		return stringMap[any]{}
	case reflect.TypeFor[int]():
		return stringMap[int]{}
	case reflect.TypeFor[int64]():
		return stringMap[int64]{}
	case reflect.TypeFor[float64]():
		return stringMap[float64]{}
	}
	return nil
}

type stringMap[V any] struct{}

func (stringMap[V]) encode(p, stored unsafe.Pointer) error {
	m := *(*map[string]V)(p)
	if m == nil {
		return nil
	}
	entries := make([]KV[string, V], 0, len(m))
	for key, value := range m {
		entries = append(entries, KV[string, V]{key, value})
	}
	slices.SortFunc(entries, func(a, b KV[string, V]) int { return strings.Compare(a.Key, b.Key) })
	*(*[]KV[string, V])(stored) = entries
	return nil
}

func (stringMap[V]) decode(stored, p unsafe.Pointer) error {
	entries := *(*[]KV[string, V])(stored)
	if entries == nil {
		return nil
	}
	m := make(map[string]V, len(entries))
	for _, e := range entries {
		m[e.Key] = e.Value
	}
	*(*map[string]V)(p) = m
	return nil
}

func (stringMap[V]) pointed(key, value pointed) pointed {
	return func(p unsafe.Pointer) int64 {
		m := *(*map[string]V)(p)
		if m == nil {
			return 0
		}
		e := new(KV[string, V])
		bytes := convert.MapBytes(len(m), unsafe.Sizeof(*e))
		for e.Key, e.Value = range m {
			if key != nil {
				bytes += int64(len(e.Key))
			}
			if value != nil {
				bytes += value(unsafe.Pointer(&e.Value))
			}
		}
		return bytes
	}
}
