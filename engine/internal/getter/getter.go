// Package getter recognises a function that does nothing but return a field of its argument, such as most keys of an order. A source can then
// test that column without the other fields.
//
// Calls alone can't show that, as a function may treat any value specially. So its machine code has to consist of moves between registers
// and the stack. Each byte of its result is then a fixed byte of the argument, or a constant, or extends a sign, and a few calls tell which.
// Any other instruction, such as those of the race detector or of coverage, only means that the function is not recognised.
package getter

import (
	"bytes"
	"reflect"
	"strings"
	"time"
	"unsafe"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/purego"
)

// OnlyMoves reports whether a function is known to do nothing but move its arguments to its results.
func OnlyMoves(function reflect.Value) bool {
	return !purego.Enabled && !function.IsNil() && onlyMoves(function.UnsafePointer())
}

// Field returns the field that a function returns. The function takes a record and returns a key. Call calls it with their addresses.
func Field(function reflect.Value, call func(key, rec unsafe.Pointer)) (_ batch.KeyField, ok bool) {
	if !OnlyMoves(function) {
		return batch.KeyField{}, false
	}
	record, key := function.Type().In(0), function.Type().Out(0)
	for _, offset := range offsetsOf(nil, key, record, 0) {
		returns := func(sign int64) bool {
			rec, got := reflect.New(record).UnsafePointer(), reflect.New(key)
			want := reflect.NewAt(key, unsafe.Add(rec, offset)).Elem()
			if !setProbe(want, sign) {
				return false
			}
			call(got.UnsafePointer(), rec)
			return bytes.Equal(unsafe.Slice((*byte)(got.UnsafePointer()), usedBytes(key)), unsafe.Slice((*byte)(unsafe.Add(rec, offset)), usedBytes(key)))
		}
		if returns(1) && returns(-1) {
			return batch.KeyField{Offset: offset, Type: key}, true
		}
	}
	return batch.KeyField{}, false
}

// offsetsOf adds the places of the fields of one type in another.
func offsetsOf(all []uintptr, field, in reflect.Type, at uintptr) []uintptr {
	if in == field {
		return append(all, at)
	}
	for i := 0; in.Kind() == reflect.Struct && i < in.NumField(); i++ {
		if f := in.Field(i); f.IsExported() {
			all = offsetsOf(all, field, f.Type, at+f.Offset)
		}
	}
	return all
}

// usedBytes leaves out the padding of an Optional.
func usedBytes(t reflect.Type) uintptr {
	if convert.IsOptional(t) {
		return t.Field(1).Offset + 1
	}
	return t.Size()
}

// setProbe stores a value whose bytes all differ. It returns false unless that is a number, a string, a time, or an Optional of one.
func setProbe(v reflect.Value, sign int64) bool {
	switch t := v.Type(); {
	case convert.Of(t, convert.Key) != nil:
		return false
	case convert.IsOptional(t):
		v.Field(1).SetBool(true)
		return !convert.IsOptional(t.Field(0).Type) && setProbe(v.Field(0), sign)
	case t == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(sign*0x0807060504030201, 0x0c0b0a09)))
	case t.Kind() == reflect.String:
		v.SetString(strings.Repeat("a", 0x10283+int(sign)))
	case v.CanInt(), v.CanUint(), v.CanFloat(), decimal.Is(t):
		for i := range t.Size() {
			*(*int8)(unsafe.Add(v.Addr().UnsafePointer(), i)) = int8(sign) * int8(i+2)
		}
	default:
		return false
	}
	return true
}
