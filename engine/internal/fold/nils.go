package fold

import (
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/zerocopy"
)

// Nils carries what a key loses: which of a record's empty slices and maps are nil. Sinks write these as nulls. The accumulator is a
// string with a bit for each empty slice or map, without trailing zero bytes. Equal keys have their empty slices and maps in the same places.
type Nils struct {
	typ  reflect.Type
	walk walker
}

// A walker visits the empty slices and maps of an addressable value. It sets those to nil for which visit returns true, and reports whether
// it has set any.
type walker func(v reflect.Value, visit func(isNil bool) bool) (changed bool)

// NilsOf returns nil if a type has no slices and maps, or can't be a key.
func NilsOf(t reflect.Type) *Nils {
	if _, err := batch.RowKeyerOf(t); err != nil {
		return nil
	}
	if walk := walkerOf(t); walk != nil {
		return &Nils{t, walk}
	}
	return nil
}

// Fold takes whole records. It keeps the least accumulator, so its result does not depend on their order.
func (n *Nils) Fold() aggregate.Fold {
	keep := func(f *aggregate.Folding, i int, bits string) {
		if acc := (*string)(f.Acc(i)); f.Fresh[i] || bits < *acc {
			*acc = strings.Clone(bits)
		}
	}
	return aggregate.Fold{
		Add: func(f aggregate.Folding) {
			var bits []byte
			var at int
			visit := func(isNil bool) bool {
				if isNil {
					bits = append(bits, make([]byte, at/8+1-len(bits))...)
					bits[at/8] |= 1 << (at % 8)
				}
				at++
				return false
			}
			for i := range f.Fresh {
				bits, at = bits[:0], 0
				n.walk(reflect.NewAt(n.typ, f.Value(i)).Elem(), visit)
				keep(&f, i, zerocopy.String(bits))
			}
		},
		Merge: func(f aggregate.Folding) {
			for i := range f.Fresh {
				keep(&f, i, *(*string)(f.Value(i)))
			}
		},
	}
}

// Restore applies an accumulator to a record that was decoded from its key.
func (n *Nils) Restore(record, acc unsafe.Pointer) {
	bits, at := *(*string)(acc), -1
	if bits == "" {
		return
	}
	n.walk(reflect.NewAt(n.typ, record).Elem(), func(bool) bool {
		at++
		return at/8 < len(bits) && bits[at/8]&(1<<(at%8)) != 0
	})
}

// walkerOf returns nil if there is nothing to visit. A type that encodes itself decides on its own what it is decoded to.
func walkerOf(t reflect.Type) walker {
	if convert.IsTime(t) || convert.Of(t, convert.Key) != nil {
		return nil
	}
	switch t.Kind() {
	case reflect.Struct:
		return structWalker(t)
	case reflect.Slice:
		return emptyOr(elementWalker(t))
	case reflect.Map:
		return emptyOr(valueWalker(t))
	case reflect.Array:
		return elementWalker(t)
	case reflect.Pointer:
		if walk := walkerOf(t.Elem()); walk != nil {
			return func(v reflect.Value, visit func(bool) bool) bool { return !v.IsNil() && walk(v.Elem(), visit) }
		}
	default:
	}
	return nil
}

// emptyOr visits a slice or a map if it is empty, and otherwise its contents, unless that walker is nil.
func emptyOr(contents walker) walker {
	return func(v reflect.Value, visit func(bool) bool) bool {
		if v.Len() > 0 {
			return contents != nil && contents(v, visit)
		}
		changed := visit(v.IsNil())
		if changed {
			v.SetZero()
		}
		return changed
	}
}

func structWalker(t reflect.Type) walker {
	var indexes []int
	var walkers []walker
	for f := range t.Fields() {
		if _, skip := convert.ColumnName(f); skip {
			continue
		}
		if walk := walkerOf(f.Type); walk != nil {
			indexes, walkers = append(indexes, f.Index[0]), append(walkers, walk)
		}
	}
	if walkers == nil {
		return nil
	}
	optional := convert.IsOptional(t)
	return func(v reflect.Value, visit func(bool) bool) (changed bool) {
		if optional && !v.Field(1).Bool() {
			return false
		}
		for i, walk := range walkers {
			changed = walk(v.Field(indexes[i]), visit) || changed
		}
		return changed
	}
}

func elementWalker(t reflect.Type) walker {
	walk := walkerOf(t.Elem())
	if walk == nil {
		return nil
	}
	return func(v reflect.Value, visit func(bool) bool) (changed bool) {
		for i := range v.Len() {
			changed = walk(v.Index(i), visit) || changed
		}
		return changed
	}
}

// valueWalker visits the values of a map in the order of their keys.
func valueWalker(t reflect.Type) walker {
	walk := walkerOf(t.Elem())
	keyer, err := batch.RowKeyerOf(t.Key())
	if walk == nil || err != nil {
		return nil
	}
	type entry struct {
		order      string
		key, value reflect.Value
	}
	return func(v reflect.Value, visit func(bool) bool) (changed bool) {
		entries := make([]entry, 0, v.Len())
		for each := v.MapRange(); each.Next(); {
			key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
			key.SetIterKey(each)
			value.SetIterValue(each)
			entries = append(entries, entry{string(keyer.Append(nil, key.Addr().UnsafePointer())), key, value})
		}
		slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.order, b.order) })
		for _, e := range entries {
			if walk(e.value, visit) && v.MapIndex(e.key).IsValid() { // a NaN would get a second entry
				v.SetMapIndex(e.key, e.value)
				changed = true
			}
		}
		return changed
	}
}
