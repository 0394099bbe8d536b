package clone

import (
	"maps"
	"reflect"
	"unsafe"
)

// ofMap returns the copier of a map. Its keys can't change, so they stay shared.
func ofMap(t reflect.Type, value copier) copier {
	underlying := reflect.MapOf(t.Key(), t.Elem())
	if common := commonMaps[underlying]; common != nil {
		return common
	}
	if underlying == reflect.TypeFor[map[string]any]() {
		return func(p unsafe.Pointer, depth int) { *(*map[string]any)(p) = cloneObject(*(*map[string]any)(p), depth) }
	}
	return func(p unsafe.Pointer, depth int) {
		m := reflect.NewAt(t, p).Elem()
		if m.IsNil() {
			return
		}
		copied := reflect.MakeMapWithSize(t, m.Len())
		k, v := reflect.New(t.Key()), reflect.New(t.Elem())
		for each := m.MapRange(); each.Next(); {
			k.Elem().SetIterKey(each)
			v.Elem().SetIterValue(each)
			if value != nil {
				value(v.UnsafePointer(), depth)
			}
			copied.SetMapIndex(k.Elem(), v.Elem())
		}
		m.Set(copied)
	}
}

// commonMaps has the types that maps.Clone copies. It hashes no key, and so takes a fraction of the time of reflection.
var commonMaps = func() map[reflect.Type]copier {
	all := map[reflect.Type]copier{}
	addMapsByKey[string](all)
	addMapsByKey[int](all)
	addMapsByKey[int64](all)
	return all
}()

func addMapsByKey[K comparable](all map[reflect.Type]copier) {
	addMap[K, string](all)
	addMap[K, int](all)
	addMap[K, int64](all)
	addMap[K, float64](all)
	addMap[K, bool](all)
	addMap[K, struct{}](all)
}

func addMap[K comparable, V any](all map[reflect.Type]copier) {
	all[reflect.TypeFor[map[K]V]()] = func(p unsafe.Pointer, _ int) { *(*map[K]V)(p) = maps.Clone(*(*map[K]V)(p)) }
}
