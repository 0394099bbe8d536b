package engine

import (
	"fmt"
	"reflect"
	"unsafe"

	"fletch/engine/internal/callsite"
	"fletch/internal/base/data/convert"
)

// RegisterCodec says how values of type T are stored: as values of type S, which is any type that a record can have.
// Use it for a type that you can't change, a type that contains itself, or an interface. T is then stored as S in
// shuffles and in all formats, and compares as S does. A nil pointer or interface is null, and is not passed to encode.
//
// Call it in an init function. The first codec of a type counts. It panics if T was already used without one, or if T
// is not a declared type or a pointer. The functions may be called concurrently, and encode must give equal results for
// equal values.
//
// Without a codec, a type is stored by its fields if they are all supported. Otherwise the first pair of marshal and
// unmarshal methods counts:
//
//   - in shuffles and spills: MarshalBinary, GobEncode, MarshalText, MarshalJSON;
//   - in keys, and in CSV, Parquet and Arrow files: MarshalText, MarshalJSON, MarshalBinary, GobEncode;
//   - in JSON files: MarshalJSON, MarshalText, MarshalBinary, GobEncode.
//
// MarshalJSONTo comes before MarshalJSON, and AppendText stands in for a missing MarshalText. Such a type is read from
// the strings and decimals of Parquet and Arrow files.
func RegisterCodec[T, S any](encode func(T) (S, error), decode func(S) (T, error)) {
	t := reflect.TypeFor[T]()
	from := func(p unsafe.Pointer) (S, error) { return encode(*(*T)(p)) }
	to := func(stored S, p unsafe.Pointer) (err error) {
		*(*T)(p), err = decode(stored)
		return err
	}
	c := convert.To(from, to)
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Interface {
		c = convert.To(func(p unsafe.Pointer) (stored Optional[S], err error) {
			if stored.Valid = *(*unsafe.Pointer)(p) != nil; stored.Valid { // the first word of an interface is its type
				stored.Value, err = from(p)
			}
			return stored, err
		}, func(stored Optional[S], p unsafe.Pointer) error {
			if !stored.Valid {
				return nil
			}
			return to(stored.Value, p)
		})
	}
	err := convert.Register(t, c)
	if encode == nil || decode == nil {
		err = errNilFunction
	}
	if err != nil {
		panic(fmt.Sprintf("engine.RegisterCodec (%s): %v", callsite.Caller(), err))
	}
}
