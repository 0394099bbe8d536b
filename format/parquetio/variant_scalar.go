package parquetio

import (
	"encoding/base64"
	"encoding/binary"
	"math"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/cast"
	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/zerocopy"
)

// primitive is the type of a value in the binary encoding of a VARIANT.
type primitive uint8

const (
	variantNull primitive = iota
	variantTrue
	variantFalse
	variantInt8
	variantInt16
	variantInt32
	variantInt64
	variantDouble
	variantDecimal4
	variantDecimal8
	variantDecimal16
	variantDate
	variantMicros
	variantLocalMicros
	variantFloat
	variantBinary
	variantString
	variantTime
	variantNanos
	variantLocalNanos
	variantUUID
)

// primitiveBytes has the size of each type. A decimal begins with its scale. Of strings and binary values, it is that of their length.
var primitiveBytes = [...]int{
	variantInt8: 1, variantInt16: 2, variantInt32: 4, variantInt64: 8, variantFloat: 4, variantDouble: 8,
	variantDecimal4: 5, variantDecimal8: 9, variantDecimal16: 17, variantBinary: 4, variantString: 4, variantUUID: 16,
	variantDate: 4, variantTime: 8, variantMicros: 8, variantLocalMicros: 8, variantNanos: 8, variantLocalNanos: 8,
}

const maxVariantDigits = 38

// cutScalar returns the type and the bytes of the value that data begins with, which is neither an object nor an array.
func cutScalar(data []byte) (kind primitive, value []byte, ok bool) {
	header, rest := int(data[0]>>2), data[1:]
	kind, size := variantString, header
	if data[0]&3 == basicPrimitive {
		if header >= len(primitiveBytes) || len(rest) < primitiveBytes[header] {
			return 0, nil, false
		}
		if kind, size = primitive(header), primitiveBytes[header]; kind == variantString || kind == variantBinary {
			size, rest = littleEndian(rest[:size]), rest[size:]
		}
	}
	return kind, rest[:min(size, len(rest))], size <= len(rest)
}

// appendScalarJSON appends the JSON of the value that data begins with. Types that JSON lacks become strings.
func appendScalarJSON(dst, data []byte) (_ []byte, ok bool) {
	kind, v, ok := cutScalar(data)
	if !ok {
		return nil, false
	}
	switch kind {
	case variantNull:
		return append(dst, "null"...), true
	case variantTrue, variantFalse:
		return strconv.AppendBool(dst, kind == variantTrue), true
	case variantInt8, variantInt16, variantInt32, variantInt64:
		return strconv.AppendInt(dst, signExtended(v), 10), true
	case variantFloat:
		return appendFloatJSON(dst, float64(math.Float32frombits(binary.LittleEndian.Uint32(v))), 32), true
	case variantDouble:
		return appendFloatJSON(dst, math.Float64frombits(binary.LittleEndian.Uint64(v)), 64), true
	case variantDecimal4, variantDecimal8, variantDecimal16:
		units := decimal128.FromI64(signExtended(v[1:min(len(v), 9)]))
		if kind == variantDecimal16 {
			units = decimal128.New(signExtended(v[9:]), units.LowBits())
		}
		if v[0] > maxVariantDigits {
			return nil, false
		}
		return decimal.Append(dst, units, int(v[0])), true
	case variantString:
		return jsontext.AppendString(dst, zerocopy.String(v)), true
	case variantBinary:
		dst = base64.StdEncoding.AppendEncode(append(dst, '"'), v)
	case variantUUID:
		dst = cast.AppendUUID(append(dst, '"'), v)
	default:
		dst = appendVariantTime(append(dst, '"'), kind, signExtended(v))
	}
	return append(dst, '"'), true
}

// signExtended returns a little-endian integer of up to eight bytes.
func signExtended(b []byte) int64 {
	unused := 64 - 8*len(b)
	return int64(littleEndian(b)) << unused >> unused
}

func appendFloatJSON(dst []byte, f float64, bits int) []byte {
	switch size := math.Abs(f); {
	case math.IsNaN(f):
		return append(dst, `"NaN"`...)
	case math.IsInf(f, 1):
		return append(dst, `"Infinity"`...)
	case math.IsInf(f, -1):
		return append(dst, `"-Infinity"`...)
	case size != 0 && (size < 1e-6 || size >= 1e21):
		return strconv.AppendFloat(dst, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, bits)
}

func appendVariantTime(dst []byte, kind primitive, n int64) []byte {
	const clock = "15:04:05.999999999"
	t, layout := time.UnixMicro(n), time.RFC3339Nano
	if kind == variantNanos || kind == variantLocalNanos {
		t = time.Unix(0, n)
	}
	switch kind {
	case variantDate:
		t, layout = time.Unix(n*cast.DaySeconds, 0), time.DateOnly
	case variantTime:
		layout = clock
	case variantLocalMicros, variantLocalNanos:
		layout = time.DateOnly + "T" + clock
	}
	return t.UTC().AppendFormat(dst, layout)
}
