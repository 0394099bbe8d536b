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
	switch n.Type {
	case parquet.Int32:
		return dst.SetInt64(int64(parquet.Cast[int32](src.Fixed)[i]))
	case parquet.Int64:
		return dst.SetInt64(parquet.Cast[int64](src.Fixed)[i])
	}
	stored := src.At(i)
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
	from, more := n.Logical.Scale, t.Scale-n.Logical.Scale
	widen, digits := widenBytes, max(n.Logical.Precision, min(n.Length, 16)*5/2+1)
	switch {
	case n.Type == parquet.Int32:
		widen, digits = widenIntegers[int32], 10
	case n.Type == parquet.Int64:
		widen, digits = widenIntegers[int64], 19
	case n.Type == parquet.ByteArray || n.Length > 16:
		digits = exact.Digits + 1
	case more == 0:
		digits = n.Logical.Precision
	}
	if more >= 0 && digits <= exact.Digits-more { // all values fit
		factor := decimal128.GetScaleMultiplier(int(min(more, exact.Digits)))
		return conversion{width: 16, convert: func(dst, src *parquet.Values, _ func(int, string)) {
			before := dst.Len()
			widen(dst, src, nil)
			for out := parquet.Cast[decimal128.Num](dst.Fixed)[before:]; more > 0 && len(out) > 0; out = out[1:] {
				out[0] = out[0].Mul(factor)
			}
		}}
	}
	return conversion{width: 16, convert: func(dst, src *parquet.Values, bad func(int, string)) {
		out, v := parquet.Extend[decimal128.Num](dst, src.Len()), new(big.Int)
		var ok bool
		for i := range out {
			if out[i], ok = exact.Rescale(unscaled(v, n, src, i), from, t.Scale); !ok {
				bad(i, unfitValue(n, string(decimalText(v, int(from))), t))
			}
		}
	}}
}

func widenIntegers[S int32 | int64](dst, src *parquet.Values, _ func(int, string)) {
	in := parquet.Cast[S](src.Fixed)
	out := parquet.Extend[decimal128.Num](dst, len(in))[:len(in)]
	for i, v := range in {
		out[i] = decimal128.New(int64(v)>>63, uint64(v))
	}
}

// widenBytes converts decimals of a fixed length of up to 16 bytes. It loads each with the bytes after it, and shifts those out.
func widenBytes(dst, src *parquet.Values, _ func(int, string)) {
	out, in, width := parquet.Extend[decimal128.Num](dst, src.Len()), src.Fixed, src.Width
	for i := range out {
		switch {
		case len(in) < 8:
			out[i] = small(in[:width])
		case width <= 8:
			v := int64(binary.BigEndian.Uint64(in)) >> ((64 - 8*width) & 63)
			out[i] = decimal128.New(v>>63, uint64(v))
		default:
			out[i] = decimal128.New(int64(binary.BigEndian.Uint64(in))>>((128-8*width)&63), binary.BigEndian.Uint64(in[width-8:]))
		}
		in = in[width:]
	}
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
