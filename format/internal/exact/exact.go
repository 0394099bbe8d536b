// Package exact converts numbers between integers, floats and decimals, for the formats whose columns have types. Each function returns false
// if the result would be another number. A decimal is an unscaled integer and a scale, which is its number of places.
//
// A float with a fraction counts as the shortest decimal that identifies it, which is how programs print it. So 0.1 converts between a float64
// and a decimal, and back.
package exact

import (
	"math"
	"math/big"
	"strconv"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// Number is an integer or a float.
type Number interface {
	~int8 | ~int16 | ~int32 | ~int64 | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// Digits is how many digits a decimal of the records has.
const Digits = 38

func isFloat[N Number]() bool { return N(1)/2 != 0 }

func bitsOf[N Number]() int { return 8 * int(unsafe.Sizeof(N(0))) }

// below reports whether a float is less than the first power of two that N lacks. The conversion of a larger float depends on the processor,
// and may give an integer that is rounded to the same float again.
func below[N Number](f float64) bool {
	limit := float64(uint64(1) << (bitsOf[N]() - 1))
	if N(0)-1 > 0 {
		limit *= 2
	}
	return f < limit || isFloat[N]()
}

// Convert converts an integer or a float to another one. NaN fits into every float.
func Convert[D, S Number](v S) (D, bool) {
	d := D(v)
	switch {
	case isFloat[S]() && isFloat[D]():
		return d, S(d) == v || v != v
	case isFloat[S]() && !below[D](float64(v)), isFloat[D]() && !below[S](float64(d)):
		return 0, false
	}
	return d, S(d) == v && (d < 0) == (v < 0)
}

// Half widens a float of 16 bits.
func Half(v uint16) float32 {
	sign, exponent, fraction := uint32(v>>15)<<31, uint32(v>>10&31), uint32(v&1023)
	switch exponent {
	case 0:
		f := float32(fraction) / (1 << 24)
		return math.Float32frombits(math.Float32bits(f) | sign)
	case 31:
		return math.Float32frombits(sign | 255<<23 | fraction<<13)
	}
	return math.Float32frombits(sign | (exponent+112)<<23 | fraction<<13)
}

// powers has the powers of ten that an int64 holds.
var powers = [...]int64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

// Power returns 10 to the power of n, which may be negative.
func Power(n int32) *big.Rat {
	p := new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(max(int64(n), -int64(n))), nil))
	if n < 0 {
		p.Inv(p)
	}
	return p
}

// FromDecimal converts a decimal to an integer or a float.
func FromDecimal[D Number](unscaled *big.Int, scale int32) (D, bool) {
	if unscaled.IsInt64() && scale >= 0 && int(scale) < len(powers) {
		v, unit := unscaled.Int64(), powers[scale]
		if v%unit == 0 || !isFloat[D]() {
			d, ok := Convert[D](v / unit)
			return d, ok && v%unit == 0
		}
	}
	r := new(big.Rat).SetInt(unscaled)
	r.Quo(r, Power(scale))
	if !isFloat[D]() {
		if r.Num().IsInt64() {
			d, ok := Convert[D](r.Num().Int64())
			return d, ok && r.IsInt()
		}
		d, ok := Convert[D](r.Num().Uint64())
		return d, ok && r.IsInt() && r.Num().IsUint64()
	}
	f, _ := r.Float64()
	back, ok := ratOf(D(f))
	return D(f), ok && back.Cmp(r) == 0
}

// ToDecimal converts an integer or a float to a decimal.
func ToDecimal[S Number](v S, scale int32) (decimal128.Num, bool) {
	if whole, ok := Convert[int64](v); ok {
		return Rescale(big.NewInt(whole), 0, scale)
	}
	r, ok := ratOf(v)
	if !ok {
		return decimal128.Num{}, false
	}
	return decimalOf(r.Mul(r, Power(scale)))
}

// Rescale converts a decimal to one with another scale.
func Rescale(unscaled *big.Int, from, to int32) (decimal128.Num, bool) {
	switch more := int(to) - int(from); {
	case unscaled.IsInt64() && more == 0:
		return decimal128.FromI64(unscaled.Int64()), true
	case unscaled.IsInt64() && more > 0 && more < len(powers):
		return decimal128.FromI64(unscaled.Int64()).Mul(decimal128.FromI64(powers[more])), true
	case unscaled.IsInt64() && more < 0 && -more < len(powers):
		return decimal128.FromI64(unscaled.Int64() / powers[-more]), unscaled.Int64()%powers[-more] == 0
	case more == 0:
		return limited(unscaled)
	}
	r := new(big.Rat).SetInt(unscaled)
	return decimalOf(r.Mul(r, Power(to-from)))
}

// ratOf returns the number that v counts as. It returns false for NaN and the infinities.
func ratOf[S Number](v S) (*big.Rat, bool) {
	switch f := float64(v); {
	case !isFloat[S]() && v < 0:
		return new(big.Rat).SetInt64(int64(v)), true
	case !isFloat[S]():
		return new(big.Rat).SetUint64(uint64(v)), true
	case f == math.Trunc(f):
		r := new(big.Rat).SetFloat64(f)
		return r, r != nil
	default:
		return new(big.Rat).SetString(strconv.FormatFloat(f, 'e', -1, bitsOf[S]()))
	}
}

func decimalOf(unscaled *big.Rat) (decimal128.Num, bool) {
	d, ok := limited(unscaled.Num())
	return d, ok && unscaled.IsInt()
}

var tooLarge = Power(Digits).Num()

func limited(unscaled *big.Int) (decimal128.Num, bool) {
	if unscaled.CmpAbs(tooLarge) >= 0 {
		return decimal128.Num{}, false
	}
	return decimal128.FromBigInt(unscaled), true
}

// Unscaled sets dst to the digits of a decimal and returns it. Unlike v.BigInt, it rarely allocates.
func Unscaled(dst *big.Int, v decimal128.Num) *big.Int {
	if low := int64(v.LowBits()); v.HighBits() == low>>63 {
		return dst.SetInt64(low)
	}
	return dst.Set(v.BigInt())
}
