package clone

import (
	"reflect"
	"strings"
	"sync"
	"time"
	"unsafe"

	"fletch/internal/base/data/convert"
)

// A value is copied by its structure, which keeps the fields that its encoding would drop. That is not safe for a type
// that has unexported pointers or interfaces with methods, or that contains itself: only its own code knows what such
// pointers mean. It is encoded and decoded instead.
//
// A field without a column, and an any, may hold anything, such as a connection, a lock or a compiled pattern. They are
// copied if their structure allows it, and otherwise stay shared.

// copier is a Func for a value that lies within depth values of type any. Only these can form a cycle.
type copier func(p unsafe.Pointer, depth int)

// place says where a type is used.
type place uint8

const (
	stored   place = iota // its values cross shuffles
	unstored              // in a field without a column, or in an any
)

// copiers caches a copier for each usage.
var copiers sync.Map

type usage struct {
	typ   reflect.Type
	place place
}

// copierOf returns nil for a type that needs no copy, or stays shared.
func copierOf(t reflect.Type, p place) copier {
	known, ok := copiers.Load(usage{t, p})
	if !ok {
		f, copyable := compiler{place: p, inside: map[reflect.Type]bool{}}.compile(t)
		if !copyable {
			f = nil
		}
		known, _ = copiers.LoadOrStore(usage{t, p}, f)
	}
	return known.(copier)
}

// compiler is the position of a walk over a type.
type compiler struct {
	place   place
	encoded bool                  // an enclosing type has an encoding, so its unexported fields are data
	inside  map[reflect.Type]bool // the enclosing types
}

// compile returns false if the values of a type can't be copied.
func (c compiler) compile(t reflect.Type) (_ copier, ok bool) {
	if isImmutable(t) {
		return nil, true
	}
	if c.inside[t] {
		return nil, false
	}
	c.inside[t] = true
	defer delete(c.inside, t)
	if conversion := convert.Of(t, convert.Shuffle); conversion != nil {
		return c.converted(t, conversion)
	}
	return c.structure(t)
}

// isImmutable recognises the types whose pointers lead to shared data that never changes.
func isImmutable(t reflect.Type) bool {
	isHandle := t.PkgPath() == "unique" && strings.HasPrefix(t.Name(), "Handle[") // a netip.Addr has one
	return convert.IsTime(t) || t == reflect.TypeFor[*time.Location]() || isHandle
}

func (c compiler) converted(t reflect.Type, conversion *convert.Conversion) (_ copier, ok bool) {
	if conversion.Fields != nil {
		if f, ok := c.listed(conversion.Fields); ok {
			return f, true
		}
	}
	if conversion.Clone != nil {
		return func(p unsafe.Pointer, _ int) { conversion.Clone(p) }, true
	}
	if convert.IsAny(t) && convert.Registered(t) == nil {
		return cloneAny, true
	}
	if t.Kind() != reflect.Pointer { // the codec of a pointer may intern its targets
		within := c
		within.encoded = true
		if f, ok := within.structure(t); ok {
			return f, true
		}
	}
	if c.place == unstored {
		return nil, false
	}
	encoding, ok := c.compile(conversion.As)
	return roundTrip(t, conversion, encoding), ok
}

func (c compiler) structure(t reflect.Type) (_ copier, ok bool) {
	switch t.Kind() {
	case reflect.Struct:
		return c.fields(t)
	case reflect.Array:
		if t.Len() == 0 {
			return nil, true
		}
		element, ok := c.compile(t.Elem())
		return ofArray(t, element), ok
	case reflect.Pointer:
		target, ok := c.compile(t.Elem())
		return ofPointer(t.Elem(), target), ok
	case reflect.Slice:
		element, ok := c.compile(t.Elem())
		return ofSlice(t, element), ok
	case reflect.Map:
		value, ok := c.compile(t.Elem())
		return ofMap(t, value), ok
	case reflect.Interface, reflect.UnsafePointer:
		return nil, false
	default:
		return nil, true
	}
}

func (c compiler) fields(t reflect.Type) (_ copier, ok bool) {
	var all []fieldCopier
	for f := range t.Fields() {
		field, ok := c.field(f)
		if !ok {
			return nil, false
		}
		if field != nil {
			all = append(all, fieldCopier{f.Offset, field})
		}
	}
	return ofFields(all), true
}

// listed is fields for those of convert.Conversion.Fields.
func (c compiler) listed(fields []reflect.StructField) (_ copier, ok bool) {
	var all []fieldCopier
	for _, f := range fields {
		field, ok := c.compile(f.Type)
		if !ok {
			return nil, false
		}
		if field != nil {
			all = append(all, fieldCopier{f.Offset, field})
		}
	}
	return ofFields(all), true
}

func (c compiler) field(f reflect.StructField) (_ copier, ok bool) {
	if _, skipped := convert.ColumnName(f); skipped {
		field, ok := compiler{place: unstored, inside: c.inside}.compile(f.Type)
		if !ok {
			return nil, true
		}
		return field, true
	}
	if !convert.Visible(f) && !c.mayCopyUnexported(f.Type) {
		return nil, false
	}
	if c.place == unstored && f.Type.Kind() == reflect.Interface && !convert.IsAny(f.Type) {
		return nil, true // only this field stays shared, as an error may
	}
	return c.compile(f.Type)
}

func (c compiler) mayCopyUnexported(t reflect.Type) bool {
	isPointer := t.Kind() == reflect.Pointer || t.Kind() == reflect.Interface
	return c.encoded && (!isPointer || isImmutable(t)) || t.Size() == 0
}
