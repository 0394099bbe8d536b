package parquetio

import (
	"encoding/binary"
	"math/big"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/exact"
	"fletch/format/internal/parquet"
)

// unscaled sets dst to the number that a stored decimal is without its point, and returns it.
func unscaled(dst *big.Int, n *parquet.Node, src *parquet.Values, i int) *big.Int {
	var stored []byte
	switch n.Type {
	case parquet.Int32:
		return dst.SetInt64(int64(parquet.Cast[int32](src.Fixed)[i]))
	case parquet.Int64:
		return dst.SetInt64(parquet.Cast[int64](src.Fixed)[i])
	case parquet.ByteArray:
		stored = src.String(i)
	default:
		stored = src.Fixed[i*src.Width : (i+1)*src.Width]
	}
	if len(stored) <= 16 {
		return exact.Unscaled(dst, small(stored))
	}
	return dst.Set(signed(stored))
}

// signed reads a number of any length, with the highest byte first.
func signed(b []byte) *big.Int {
	v := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0] >= 0x80 {
		v.Sub(v, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return v
}

// small reads a decimal of up to 16 bytes without a big.Int.
func small(b []byte) decimal128.Num {
	var whole [16]byte
	if len(b) > 0 && b[0] >= 0x80 {
		for i := range whole {
			whole[i] = 0xff
		}
	}
	copy(whole[16-len(b):], b)
	return decimal128.New(int64(binary.BigEndian.Uint64(whole[:8])), binary.BigEndian.Uint64(whole[8:]))
}

// validDecimal reports whether the scale makes sense.
func validDecimal(n *parquet.Node) bool {
	l := n.Logical
	return l.Scale >= 0 && l.Scale <= 1000 && (n.Type == parquet.Int32 || n.Type == parquet.Int64 || n.Type == parquet.ByteArray || n.Type == parquet.FixedLenByteArray)
}

// decimalsOf converts decimals to numbers of any type.
func decimalsOf(n *parquet.Node, t arrow.DataType) (conversion, bool) {
	var c conversion
	switch t := t.(type) {
	case *arrow.Decimal128Type:
		c = rescaled(n, t)
	case *arrow.Int8Type:
		c = fromDecimals[int8](n, t)
	case *arrow.Int16Type:
		c = fromDecimals[int16](n, t)
	case *arrow.Int32Type:
		c = fromDecimals[int32](n, t)
	case *arrow.Int64Type:
		c = fromDecimals[int64](n, t)
	case *arrow.Uint8Type:
		c = fromDecimals[uint8](n, t)
	case *arrow.Uint16Type:
		c = fromDecimals[uint16](n, t)
	case *arrow.Uint32Type:
		c = fromDecimals[uint32](n, t)
	case *arrow.Uint64Type:
		c = fromDecimals[uint64](n, t)
	case *arrow.Float32Type:
		c = fromDecimals[float32](n, t)
	case *arrow.Float64Type:
		c = fromDecimals[float64](n, t)
	}
	return c, c.convert != nil && validDecimal(n)
}

// rescaled converts decimals to those of the records.
func rescaled(n *parquet.Node, t *arrow.Decimal128Type) conversion {
	from := n.Logical.Scale
	asIs := t.Scale == from && n.Type == parquet.FixedLenByteArray && n.Length <= 16 && n.Logical.Precision <= exact.Digits
	return conversion{width: 16, partial: true, convert: func(dst, src *parquet.Values, bad func(int, string)) {
		out, v := parquet.Extend[decimal128.Num](dst, src.Len()), new(big.Int)
		var ok bool
		for i := range out {
			if asIs {
				out[i] = small(src.Fixed[i*src.Width : (i+1)*src.Width])
			} else if out[i], ok = exact.Rescale(unscaled(v, n, src, i), from, t.Scale); !ok {
				bad(i, unfitValue(n, string(decimalText(v, int(from))), t))
			}
		}
	}}
}

// decimalTexts reads decimals as text with all their digits.
func decimalTexts(n *parquet.Node) (conversion, bool) {
	scale := int(n.Logical.Scale)
	return conversion{convert: func(dst, src *parquet.Values, _ func(int, string)) {
		v := new(big.Int)
		for i := range src.Len() {
			dst.Append(decimalText(unscaled(v, n, src, i), scale))
		}
	}}, validDecimal(n)
}

func decimalText(v *big.Int, scale int) []byte {
	sign, digits := "", v.String()
	if strings.HasPrefix(digits, "-") {
		sign, digits = "-", digits[1:]
	}
	if scale > 0 {
		if short := scale + 1 - len(digits); short > 0 {
			digits = strings.Repeat("0", short) + digits
		}
		digits = digits[:len(digits)-scale] + "." + digits[len(digits)-scale:]
	}
	return []byte(sign + digits)
}
