package gomap

import (
	"maps"
	"reflect"
	"unsafe"
)

// common has the types that need no reflection, which takes about twice as long. Each adds a kilobyte to every job.
var common = func() map[reflect.Type]Type {
	all := map[reflect.Type]Type{}
	addKey[string](all)
	addKey[int](all)
	addKey[int32](all)
	addKey[int64](all)
	addKey[uint64](all)
	add[string, any](all)
	return all
}()

func addKey[K comparable](all map[reflect.Type]Type) {
	all[reflect.TypeFor[map[K]struct{}]()] = typedSet[K]{}
	add[K, bool](all)
	add[K, int](all)
	add[K, int32](all)
	add[K, int64](all)
	add[K, float64](all)
	add[K, string](all)
}

func add[K comparable, V any](all map[reflect.Type]Type) {
	all[reflect.TypeFor[map[K]V]()] = typed[K, V]{}
}

// typed is the Type of map[K]V.
type typed[K comparable, V any] struct{}

type entry[K, V any] struct {
	key   K
	value V
}

func (typed[K, V]) Append(entries, m unsafe.Pointer) {
	to := *(*[]entry[K, V])(entries)
	for key, value := range *(*map[K]V)(m) {
		to = append(to, entry[K, V]{key, value})
	}
	*(*[]entry[K, V])(entries) = to
}

func (typed[K, V]) Make(m, entries unsafe.Pointer) {
	from := *(*[]entry[K, V])(entries)
	to := make(map[K]V, len(from))
	for _, e := range from {
		to[e.key] = e.value
	}
	*(*map[K]V)(m) = to
}

func (typed[K, V]) Len(m unsafe.Pointer) int { return len(*(*map[K]V)(m)) }

func (typed[K, V]) Sum(m unsafe.Pointer, key, value func(unsafe.Pointer) int64) (sum int64) {
	e := new(entry[K, V])
	for e.key, e.value = range *(*map[K]V)(m) {
		if key != nil {
			sum += key(unsafe.Pointer(&e.key))
		}
		if value != nil {
			sum += value(unsafe.Pointer(&e.value))
		}
	}
	return sum
}

func (typed[K, V]) Clone(m unsafe.Pointer, value func(unsafe.Pointer)) {
	copied := maps.Clone(*(*map[K]V)(m)) // it hashes no key
	*(*map[K]V)(m) = copied
	if value == nil {
		return
	}
	v := new(V)
	for key := range copied {
		*v = copied[key]
		value(unsafe.Pointer(v))
		copied[key] = *v
	}
}

// typedSet is the Type of map[K]struct{}.
type typedSet[K comparable] struct{ typed[K, struct{}] }

func (typedSet[K]) Append(entries, m unsafe.Pointer) {
	to := *(*[]K)(entries)
	for key := range *(*map[K]struct{})(m) {
		to = append(to, key)
	}
	*(*[]K)(entries) = to
}

func (typedSet[K]) Make(m, entries unsafe.Pointer) {
	from := *(*[]K)(entries)
	to := make(map[K]struct{}, len(from))
	for _, key := range from {
		to[key] = struct{}{}
	}
	*(*map[K]struct{})(m) = to
}
