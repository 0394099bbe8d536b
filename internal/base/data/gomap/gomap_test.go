package gomap

import (
	"reflect"
	"strconv"
	"testing"
	"unsafe"
)

// number returns a value of a type that differs from that for other small numbers, if the type has so many.
func number(t reflect.Type, n int) reflect.Value {
	v := reflect.New(t).Elem()
	switch {
	case v.CanInt():
		v.SetInt(int64(n))
	case v.CanUint():
		v.SetUint(uint64(n))
	case v.CanFloat():
		v.SetFloat(float64(n))
	case t.Kind() == reflect.Bool:
		v.SetBool(n%2 == 1)
	case t.Kind() == reflect.String, t.Kind() == reflect.Interface:
		v.Set(reflect.ValueOf(strconv.Itoa(n)).Convert(t))
	}
	return v
}

func TestAllTypes(t *testing.T) {
	type (
		id    int16
		named map[string]int
	)
	types := []reflect.Type{reflect.TypeFor[map[id]string](), reflect.TypeFor[map[id]struct{}](), reflect.TypeFor[named]()}
	for typ := range common {
		types = append(types, typ)
	}
	for _, typ := range types {
		for _, n := range []int{0, 1, 20} {
			m := reflect.New(typ)
			m.Elem().Set(reflect.MakeMap(typ))
			for i := range n {
				m.Elem().SetMapIndex(number(typ.Key(), i), number(typ.Elem(), i+1))
			}
			checkEntries(t, m)
			checkClone(t, m)
		}
	}
}

// checkEntries gets a pointer to a map.
func checkEntries(t *testing.T, m reflect.Value) {
	typ, n := m.Type().Elem(), m.Elem().Len()
	maps, entries, made := Of(typ), reflect.New(reflect.SliceOf(EntryOf(typ))), reflect.New(typ)
	maps.Append(entries.UnsafePointer(), m.UnsafePointer())
	maps.Append(entries.UnsafePointer(), m.UnsafePointer())
	maps.Make(made.UnsafePointer(), entries.UnsafePointer())
	if entries.Elem().Len() != 2*n || !reflect.DeepEqual(made.Interface(), m.Interface()) {
		t.Errorf("%v has the entries %v, which make %v", m.Elem(), entries.Elem(), made.Elem())
	}
	isFirstKey := func(key unsafe.Pointer) int64 {
		if reflect.NewAt(typ.Key(), key).Elem().Equal(number(typ.Key(), 0)) {
			return 1000
		}
		return 0
	}
	sum := maps.Sum(m.UnsafePointer(), isFirstKey, func(unsafe.Pointer) int64 { return 1 })
	if sum != int64(1000*min(n, 1)+n) || maps.Len(m.UnsafePointer()) != n {
		t.Errorf("%v has the sum %d and the length %d", m.Elem(), sum, maps.Len(m.UnsafePointer()))
	}
}

func checkClone(t *testing.T, m reflect.Value) {
	typ, copied := m.Type().Elem(), reflect.New(m.Type().Elem())
	copied.Elem().Set(m.Elem())
	Of(typ).Clone(copied.UnsafePointer(), nil)
	if !reflect.DeepEqual(copied.Interface(), m.Interface()) || copied.Elem().UnsafePointer() == m.Elem().UnsafePointer() {
		t.Errorf("the copy of %v is %v", m.Elem(), copied.Elem())
	}
	Of(typ).Clone(copied.UnsafePointer(), func(v unsafe.Pointer) { reflect.NewAt(typ.Elem(), v).Elem().SetZero() })
	for _, value := range copied.Elem().Seq2() {
		if !value.IsZero() {
			t.Errorf("a copy whose values were cleared is %v", copied.Elem())
		}
	}
}
