package cast

import (
	"encoding/binary"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/internal/base/data/zerocopy"
)

// Widen sets out to the digits of as many decimals of src, from the one with the number first on. Digits that need more than 128 bits become
// the nearest number that does not. That number has 39 digits, so no field takes it.
func (t Type) Widen(out []decimal128.Num, src *flat.Values, first int) {
	in := src.Fixed[first*t.Width:]
	switch {
	case t.Kind == BigEndianDecimal && t.Width > 0 && t.Width <= 16:
		widenBytes(out, in, t.Width)
	case t.Kind == BigEndianDecimal:
		for i := range out {
			out[i] = Saturated(src.At(first + i))
		}
	case t.Width == 4:
		widenIntegers(out, zerocopy.Slice[int32](in))
	case t.Width == 8:
		widenIntegers(out, zerocopy.Slice[int64](in))
	case t.Width == 16:
		copy(out, zerocopy.Slice[decimal128.Num](in))
	default:
		var buf [32]byte
		for i := range out {
			out[i] = Saturated(reversed(buf[:0], src.At(first+i)))
		}
	}
}

func widenIntegers[S int32 | int64](out []decimal128.Num, in []S) {
	for i, v := range in[:len(out)] {
		out[i] = decimal128.New(int64(v)>>63, uint64(v))
	}
}

// widenBytes converts decimals of a fixed length of up to 16 bytes. It loads each with the bytes after it, and shifts those out.
func widenBytes(out []decimal128.Num, in []byte, width int) {
	if width == 16 { // as Fletch writes them
		for i, v := range zerocopy.Slice[[16]byte](in)[:len(out)] {
			out[i] = decimal128.New(int64(binary.BigEndian.Uint64(v[:])), binary.BigEndian.Uint64(v[8:]))
		}
		return
	}
	for i := range out {
		switch {
		case len(in) < 8:
			out[i] = Saturated(in[:width])
		case width <= 8:
			v := int64(binary.BigEndian.Uint64(in)) >> ((64 - 8*width) & 63)
			out[i] = decimal128.New(v>>63, uint64(v))
		default:
			out[i] = decimal128.New(int64(binary.BigEndian.Uint64(in))>>((128-8*width)&63), binary.BigEndian.Uint64(in[width-8:]))
		}
		in = in[width:]
	}
}

// Saturated reads a number of any length, with the highest byte first, as the nearest one of 128 bits.
func Saturated(number []byte) decimal128.Num {
	var whole [16]byte
	var sign byte
	if len(number) > 0 && number[0] >= 0x80 {
		sign = 0xff
		for i := range whole {
			whole[i] = sign
		}
	}
	for ; len(number) > 16; number = number[1:] {
		if number[0] != sign || number[1]>>7 != sign>>7 {
			mask := int64(int8(sign))
			return decimal128.New(math.MaxInt64^mask, ^uint64(mask))
		}
	}
	copy(whole[16-len(number):], number)
	return decimal128.New(int64(binary.BigEndian.Uint64(whole[:8])), binary.BigEndian.Uint64(whole[8:]))
}

// BigInt reads a number of any length, with the highest byte first.
func BigInt(number []byte) *big.Int {
	v := new(big.Int).SetBytes(number)
	if len(number) > 0 && number[0] >= 0x80 {
		v.Sub(v, new(big.Int).Lsh(big.NewInt(1), uint(8*len(number))))
	}
	return v
}

func reversed(dst, number []byte) []byte {
	dst = append(dst, number...)
	slices.Reverse(dst)
	return dst
}

// unscaled sets dst to the digits of the decimal i of src, and returns it. wide is what Widen has made of that decimal.
func (t Type) unscaled(dst *big.Int, wide decimal128.Num, src *flat.Values, i int) *big.Int {
	switch high := wide.HighBits(); {
	case high != math.MaxInt64 && high != math.MinInt64: // not saturated
		return exact.Unscaled(dst, wide)
	case t.Kind == BigEndianDecimal:
		return dst.Set(BigInt(src.At(i)))
	}
	return dst.Set(BigInt(reversed(nil, src.At(i))))
}

// rescale converts decimals to those of a field. It checks the digits of each value, unless the type is Trusted.
func rescale(from Type, to *arrow.Decimal128Type) Conversion {
	// Digits whose high word is between -limit and limit fit after a multiplication. The others take the slow path.
	more, factor, limit, allFit := to.Scale-from.Scale, decimal128.FromI64(1), int64(0), false
	if more >= 0 && more <= exact.Digits {
		factor, limit = decimal128.GetScaleMultiplier(int(more)), decimal128.GetScaleMultiplier(int(exact.Digits-more)).HighBits()
		digits := math.Ceil(float64(8*from.Width-1) * math.Log10(2)) // of the largest stored number
		if allFit = from.Width > 0 && (digits <= float64(exact.Digits-more) || from.Trusted && more == 0 && from.Width <= 16); allFit {
			limit = math.MaxInt64
		}
	}
	return Conversion{Width: 16, Convert: func(dst, src *flat.Values, bad func(int, string)) {
		out := flat.Extend[decimal128.Num](dst, src.Len())
		if from.Widen(out, src, 0); allFit && more == 0 {
			return
		}
		var digits big.Int
		var ok bool
		for i, v := range out {
			if high := v.HighBits(); high >= limit || high <= -limit {
				if out[i], ok = exact.Rescale(from.unscaled(&digits, v, src, i), from.Scale, to.Scale); !ok {
					bad(i, from.unfit(DecimalText(&digits, from.Scale), to))
				}
			} else if more > 0 {
				out[i] = v.Mul(factor)
			}
		}
	}}
}

// wideChunk is how many decimals are widened at a time, on the stack.
const wideChunk = 256

// decimalsToNumbers converts decimals to integers or floats. Whole numbers, and those that a float64 identifies, take a shortcut.
func decimalsToNumbers[D exact.Number](from Type, to arrow.FixedWidthDataType) Conversion {
	scale := from.Scale
	divides, unit := to.ID() == arrow.FLOAT64 && scale >= 0 && scale <= 18, math.Pow10(int(scale))
	return Conversion{Width: to.Bytes(), Convert: func(dst, src *flat.Values, bad func(int, string)) {
		all := flat.Extend[D](dst, src.Len())
		var wide [wideChunk]decimal128.Num
		var digits big.Int
		for first := 0; first < len(all); first += wideChunk {
			out := all[first:min(first+wideChunk, len(all))]
			from.Widen(wide[:len(out)], src, first)
			for i, v := range wide[:len(out)] {
				low, ok := int64(v.LowBits()), true
				switch short := v.HighBits() == low>>63; {
				case short && divides && low > -1e15 && low < 1e15: // a float64 identifies every number of 15 digits
					out[i] = D(float64(low) / unit)
				case short && scale == 0:
					out[i], ok = exact.Convert[D](low)
				default:
					out[i], ok = exact.FromDecimal[D](from.unscaled(&digits, v, src, first+i), scale)
				}
				if !ok {
					bad(first+i, from.unfit(DecimalText(from.unscaled(&digits, v, src, first+i), scale), to))
				}
			}
		}
	}}
}

// decimalsToStrings reads decimals as text with all their digits.
func decimalsToStrings(from Type) Conversion {
	return Conversion{Convert: func(dst, src *flat.Values, _ func(int, string)) {
		var wide [1]decimal128.Num
		var digits big.Int
		for i := range src.Len() {
			from.Widen(wide[:], src, i)
			dst.Bytes = appendDecimal(dst.Bytes, from.unscaled(&digits, wide[0], src, i), from.Scale)
			dst.Append(nil)
		}
	}}
}

// DecimalText returns a decimal with all its places.
func DecimalText(unscaled *big.Int, scale int32) string {
	return string(appendDecimal(nil, unscaled, scale))
}

func appendDecimal(dst []byte, unscaled *big.Int, scale int32) []byte {
	first, places := len(dst), int(scale) // of the digits
	if unscaled.Sign() < 0 {
		first++
	}
	if unscaled.IsInt64() { // much faster
		dst = strconv.AppendInt(dst, unscaled.Int64(), 10)
	} else {
		dst = unscaled.Append(dst, 10)
	}
	switch {
	case places == 0, places < 0 && unscaled.Sign() == 0:
		return dst
	case places < 0:
		return append(dst, strings.Repeat("0", -places)...)
	}
	if short := places + 1 - (len(dst) - first); short > 0 {
		dst = slices.Insert(dst, first, []byte(strings.Repeat("0", short))...)
	}
	return slices.Insert(dst, len(dst)-places, '.')
}
