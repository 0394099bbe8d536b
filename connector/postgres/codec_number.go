package postgres

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
)

// fixed returns the codec of values that are big-endian integers of 1, 2, 4 or 8 bytes.
func fixed(size int, set func(int64, reflect.Value) error, get func(reflect.Value) (int64, error)) codec {
	unused := uint(64 - 8*size) // bits of an int64
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			switch {
			case len(from) != size:
				return errMalformed
			case size == 8:
				return set(int64(binary.BigEndian.Uint64(from)), to)
			}
			n := int64(int8(from[0]))
			for _, b := range from[1:] {
				n = n<<8 | int64(b)
			}
			return set(n, to)
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) {
			n, err := get(from)
			if err == nil && n<<unused>>unused != n {
				err = outOfRange(from)
			}
			return binary.BigEndian.AppendUint64(to, uint64(n)<<unused)[:len(to)+size], err
		},
	}
}

func outOfRange(value any) error { return fmt.Errorf("the value %v is out of range", value) }

func boolCodec() codec {
	return fixed(1, func(n int64, to reflect.Value) error {
		to.SetBool(n != 0)
		return nil
	}, func(from reflect.Value) (int64, error) {
		if from.Bool() {
			return 1, nil
		}
		return 0, nil
	})
}

func isInteger(g reflect.Type) bool {
	return g != dateType && (reflect.Zero(g).CanInt() || reflect.Zero(g).CanUint())
}

func integerCodec(size int) codec {
	return fixed(size, func(n int64, to reflect.Value) error {
		switch {
		case to.CanInt() && !to.OverflowInt(n):
			to.SetInt(n)
		case to.CanUint() && n >= 0 && !to.OverflowUint(uint64(n)):
			to.SetUint(uint64(n))
		default:
			return outOfRange(n)
		}
		return nil
	}, func(from reflect.Value) (int64, error) {
		switch {
		case from.CanInt():
			return from.Int(), nil
		case from.Uint() > math.MaxInt64:
			return 0, outOfRange(from)
		}
		return int64(from.Uint()), nil
	})
}

func float4Codec() codec {
	return fixed(4, func(n int64, to reflect.Value) error {
		to.SetFloat(float64(math.Float32frombits(uint32(n))))
		return nil
	}, func(from reflect.Value) (int64, error) {
		return int64(int32(math.Float32bits(float32(from.Float())))), nil
	})
}

func float8Codec() codec {
	return fixed(8, func(n int64, to reflect.Value) error {
		to.SetFloat(math.Float64frombits(uint64(n)))
		return nil
	}, func(from reflect.Value) (int64, error) { return int64(math.Float64bits(from.Float())), nil })
}
