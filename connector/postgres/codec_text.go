package postgres

import (
	"bytes"
	"encoding"
	"encoding/hex"
	"fmt"
	"reflect"
	"strings"
)

type textual interface {
	encoding.TextMarshaler
	encoding.TextUnmarshaler
}

// textCodec is for strings, and for types with methods for text.
func textCodec(g reflect.Type) (codec, bool) {
	if g.Kind() == reflect.String {
		return stringCodec(), true
	}
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			to.SetZero()
			value, _ := reflect.TypeAssert[textual](to.Addr())
			return value.UnmarshalText(from)
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) {
			value, _ := reflect.TypeAssert[textual](from.Addr())
			text, err := value.MarshalText()
			return append(to, text...), err
		},
	}, reflect.PointerTo(g).Implements(reflect.TypeFor[textual]())
}

// stringCodec cuts short strings from blocks, which saves an allocation for each. It is for one goroutine.
func stringCodec() codec {
	const blockBytes = 4 << 10
	var block strings.Builder
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			if block.Cap()-block.Len() < len(from) {
				block.Reset()
				block.Grow(max(len(from), blockBytes))
			}
			block.Write(from)
			to.SetString(block.String()[block.Len()-len(from):])
			return nil
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) { return append(to, from.String()...), nil },
	}
}

func isBytes(g reflect.Type) bool {
	return g.Kind() == reflect.Slice && g.Elem().Kind() == reflect.Uint8
}

func bytesCodec() codec {
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			to.SetBytes(bytes.Clone(from))
			return nil
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) { return append(to, from.Bytes()...), nil },
	}
}

func uuidCodec(g reflect.Type) (codec, bool) {
	const size = 16
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			switch {
			case len(from) != size:
				return errMalformed
			case to.Kind() == reflect.String:
				to.SetString(fmt.Sprintf("%x-%x-%x-%x-%x", from[:4], from[4:6], from[6:8], from[8:10], from[10:]))
			default:
				copy(to.Bytes(), from)
			}
			return nil
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) {
			if from.Kind() != reflect.String {
				return append(to, from.Bytes()...), nil
			}
			id, err := hex.DecodeString(strings.ReplaceAll(from.String(), "-", ""))
			if err != nil || len(id) != size {
				return nil, fmt.Errorf("%.60q is not a UUID", from.String())
			}
			return append(to, id...), nil
		},
	}, g.Kind() == reflect.String || g.ConvertibleTo(reflect.TypeFor[[size]byte]()) && g.Kind() == reflect.Array
}
