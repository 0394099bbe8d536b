package gomap

import (
	"reflect"
	"unsafe"
)

// reflected is the Type of any map.
type reflected struct {
	typ     reflect.Type
	entries reflect.Type
	isSet   bool
}

func (r *reflected) at(m unsafe.Pointer) reflect.Value { return reflect.NewAt(r.typ, m).Elem() }

func (r *reflected) Append(entries, m unsafe.Pointer) {
	from, to := r.at(m), reflect.NewAt(r.entries, entries).Elem()
	next := to.Len()
	to.Grow(from.Len())
	to.SetLen(next + from.Len())
	for each := from.MapRange(); each.Next(); next++ {
		entry := to.Index(next)
		if r.isSet {
			entry.SetIterKey(each)
			continue
		}
		entry.Field(0).SetIterKey(each)
		entry.Field(1).SetIterValue(each)
	}
}

func (r *reflected) Make(m, entries unsafe.Pointer) {
	from := reflect.NewAt(r.entries, entries).Elem()
	to, nothing := reflect.MakeMapWithSize(r.typ, from.Len()), reflect.Value{}
	if r.isSet {
		nothing = reflect.Zero(r.typ.Elem())
	}
	for i := range from.Len() {
		if entry := from.Index(i); r.isSet {
			to.SetMapIndex(entry, nothing)
		} else {
			to.SetMapIndex(entry.Field(0), entry.Field(1))
		}
	}
	r.at(m).Set(to)
}

func (r *reflected) Len(m unsafe.Pointer) int { return r.at(m).Len() }

func (r *reflected) Sum(m unsafe.Pointer, key, value func(unsafe.Pointer) int64) (sum int64) {
	k, v := reflect.New(r.typ.Key()), reflect.New(r.typ.Elem())
	for each := r.at(m).MapRange(); each.Next(); {
		if key != nil {
			k.Elem().SetIterKey(each)
			sum += key(k.UnsafePointer())
		}
		if value != nil {
			v.Elem().SetIterValue(each)
			sum += value(v.UnsafePointer())
		}
	}
	return sum
}

func (r *reflected) Clone(m unsafe.Pointer, value func(unsafe.Pointer)) {
	from := r.at(m)
	copied := reflect.MakeMapWithSize(r.typ, from.Len())
	k, v := reflect.New(r.typ.Key()), reflect.New(r.typ.Elem())
	for each := from.MapRange(); each.Next(); {
		k.Elem().SetIterKey(each)
		v.Elem().SetIterValue(each)
		if value != nil {
			value(v.UnsafePointer())
		}
		copied.SetMapIndex(k.Elem(), v.Elem())
	}
	from.Set(copied)
}
