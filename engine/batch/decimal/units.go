package decimal

import (
	"math/big"
	"math/bits"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// MaxDigits is the most digits that a decimal has.
const MaxDigits = 38

// power returns a power of ten, up to that of MaxDigits.
func power(n int) decimal128.Num { return decimal128.GetScaleMultiplier(n) }

// limit is the first number with too many digits.
var limit = power(MaxDigits)

// fits reports whether units have at most MaxDigits digits. The sum of two that do may not fit in 128 bits, but what is left then has too
// many digits as well.
func fits(units decimal128.Num) bool {
	hi, lo := magnitude(units)
	return within(hi, lo)
}

func within(hi, lo uint64) bool {
	most := uint64(limit.HighBits())
	return hi < most || hi == most && lo < limit.LowBits()
}

// magnitude returns the absolute value.
func magnitude(units decimal128.Num) (hi, lo uint64) {
	hi, lo = uint64(units.HighBits()), units.LowBits()
	if units.HighBits() < 0 {
		lo = -lo
		hi = ^hi
		if lo == 0 {
			hi++
		}
	}
	return hi, lo
}

// signed is the reverse of magnitude. ok is false if there are too many digits.
func signed(hi, lo uint64, negative bool) (_ decimal128.Num, ok bool) {
	units := decimal128.New(int64(hi), lo)
	if negative {
		units = units.Negate()
	}
	return units, within(hi, lo)
}

// Compare returns -1, 0 or 1 as a is less than, equal to or greater than b.
func Compare(a, b decimal128.Num) int {
	switch {
	case a == b:
		return 0
	case a.HighBits() < b.HighBits() || a.HighBits() == b.HighBits() && a.LowBits() < b.LowBits():
		return -1
	}
	return 1
}

// Add returns a + b. ok is false if the sum has too many digits.
func Add(a, b decimal128.Num) (sum decimal128.Num, ok bool) {
	sum = a.Add(b)
	return sum, fits(sum)
}

// mulDiv returns a * b / c, with a half rounded away from zero. ok is false if the result has too many digits.
func mulDiv(a, b, c decimal128.Num) (_ decimal128.Num, ok bool) {
	negative := (a.HighBits() ^ b.HighBits() ^ c.HighBits()) < 0
	aHi, aLo := magnitude(a)
	bHi, bLo := magnitude(b)
	cHi, cLo := magnitude(c)
	if aHi|bHi|cHi == 0 { // most amounts; the long way takes ten times as long
		hi, lo := bits.Mul64(aLo, bLo)
		high, rest := hi/cLo, hi%cLo
		low, rest := bits.Div64(rest, lo, cLo)
		if rest >= cLo-rest {
			var carry uint64
			low, carry = bits.Add64(low, 1, 0)
			high += carry
		}
		return signed(high, low, negative)
	}
	x, y := new(big.Int).Mul(a.BigInt(), b.BigInt()), c.BigInt()
	quotient, rest := x.QuoRem(x.Abs(x), y.Abs(y), new(big.Int))
	if rest.Lsh(rest, 1).Cmp(y) >= 0 {
		quotient.Add(quotient, big.NewInt(1))
	}
	if quotient.BitLen() > 127 {
		return decimal128.Num{}, false
	}
	units := decimal128.FromBigInt(quotient)
	return signed(uint64(units.HighBits()), units.LowBits(), negative)
}

// product returns a * b, which has from places, with to places. Its errors are those of Rescale.
func product(a, b decimal128.Num, from, to int) (decimal128.Num, error) {
	aHi, aLo := magnitude(a)
	bHi, bLo := magnitude(b)
	if aHi|bHi != 0 || from-to > half {
		return largeProduct(a, b, from, to)
	}
	hi, lo := bits.Mul64(aLo, bLo)
	if from > to {
		divisor := power(from - to).LowBits()
		var rest uint64
		if lo, rest = bits.Div64(hi%divisor, lo, divisor); rest != 0 {
			return decimal128.Num{}, ErrPlaces
		}
		hi /= divisor
	}
	units, ok := signed(hi, lo, (a.HighBits()^b.HighBits()) < 0)
	switch {
	case !ok:
		return units, strconv.ErrRange
	case from < to:
		return Rescale(units, from, to)
	}
	return units, nil
}

func largeProduct(a, b decimal128.Num, from, to int) (decimal128.Num, error) {
	x := new(big.Int).Mul(a.BigInt(), b.BigInt())
	divisor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(from)), nil)
	x, rest := x.QuoRem(x.Mul(x, power(to).BigInt()), divisor, new(big.Int))
	switch {
	case x.CmpAbs(limit.BigInt()) >= 0:
		return decimal128.Num{}, strconv.ErrRange
	case rest.Sign() != 0:
		return decimal128.Num{}, ErrPlaces
	}
	return decimal128.FromBigInt(x), nil
}

// Float64 returns the float64 that is nearest to a number of units.
func Float64(units decimal128.Num, places int) float64 {
	const exact, exactPower = 1 << 53, 22 // up to these, a float64 holds integers and powers of ten exactly, and a division rounds once
	if hi, lo := magnitude(units); hi == 0 && lo <= exact && places <= exactPower {
		v := float64(lo) / float64Powers[places]
		if units.HighBits() < 0 {
			return -v
		}
		return v
	}
	v, _ := strconv.ParseFloat(String(units, places), 64) //nolint:errcheck // its text is a number
	return v
}

var float64Powers = [...]float64{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22}
