package parquetio

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/parquet"
)

// decimalDigits is how many digits a decimal of the records has.
const decimalDigits = 38

// unscaled returns the number that a stored decimal is without its point.
func unscaled(n *parquet.Node, src *parquet.Values, i int) *big.Int {
	switch n.Type {
	case parquet.Int32:
		return big.NewInt(int64(parquet.Cast[int32](src.Fixed)[i]))
	case parquet.Int64:
		return big.NewInt(parquet.Cast[int64](src.Fixed)[i])
	case parquet.ByteArray:
		return signed(src.String(i))
	}
	return signed(src.Fixed[i*src.Width : (i+1)*src.Width])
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

// decimalsOf reads decimals, and whole numbers, as decimals with scale digits after the point.
func decimalsOf(n *parquet.Node, scale int32) (conversion, bool) {
	from := n.Logical.Scale
	if n.Logical.Kind != parquet.Decimal {
		s, ok := sourceOf(n)
		if !ok || s.float || !s.signed {
			return conversion{}, false
		}
		from = 0
	} else if !validDecimal(n) {
		return conversion{}, false
	}
	limit := new(big.Int).Exp(big.NewInt(10), big.NewInt(decimalDigits), nil)
	factor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(scale-from, from-scale))), nil)
	one := func(v *big.Int) (decimal128.Num, string) {
		if scale >= from {
			v.Mul(v, factor)
		} else if _, rest := v.QuoRem(v, factor, new(big.Int)); rest.Sign() != 0 {
			return decimal128.Num{}, fmt.Sprintf("has more than %d digits after the point", scale)
		}
		if v.CmpAbs(limit) >= 0 {
			return decimal128.Num{}, fmt.Sprintf("has more than %d digits", decimalDigits)
		}
		return decimal128.FromBigInt(v), ""
	}
	asIs := scale == from && n.Type == parquet.FixedLenByteArray && n.Length <= 16 && n.Logical.Precision <= decimalDigits
	return conversion{16, func(dst, src *parquet.Values, bad func(int, string)) {
		out := parquet.Extend[decimal128.Num](dst, src.Len())
		for i := range out {
			if asIs {
				out[i] = small(src.Fixed[i*src.Width : (i+1)*src.Width])
				continue
			}
			var why string
			if out[i], why = one(unscaled(n, src, i)); why != "" {
				bad(i, why)
			}
		}
	}}, true
}

// decimalTexts reads decimals as text with all their digits.
func decimalTexts(n *parquet.Node) (conversion, bool) {
	scale := int(n.Logical.Scale)
	return conversion{convert: func(dst, src *parquet.Values, _ func(int, string)) {
		for i := range src.Len() {
			dst.Append(decimalText(unscaled(n, src, i), scale))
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
