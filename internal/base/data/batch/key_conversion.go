package batch

import (
	"reflect"
	"sync"
	"unsafe"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/gomap"
)

// keyConversion returns the conversion of a type in keys, if it has one.
func keyConversion(t reflect.Type) (conversion, bool) {
	c := convert.Of(t, convert.Key)
	if c == nil && t.Kind() == reflect.Map {
		c = mapConversion(t)
	}
	return conversion{Conversion: c, typ: t}, c != nil
}

// mapConversion stores a map as a slice of its entries in the order of their keys.
func mapConversion(t reflect.Type) *convert.Conversion {
	m := newMapType(t, nil)
	return &convert.Conversion{
		As: reflect.SliceOf(m.entry.Type),
		Encode: func(p, stored unsafe.Pointer) error {
			if gomap.IsNil(p) {
				return nil
			}
			entries := &mapEntries{mapType: m, sorted: true}
			entries.reserve(m.Len(p))
			err := entries.add(p)
			*(*sliceHeader)(stored) = entries.list
			return err
		},
		Decode: func(stored, p unsafe.Pointer) error {
			if (*sliceHeader)(stored).data != nil {
				m.Make(p, stored)
			}
			return nil
		},
	}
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
