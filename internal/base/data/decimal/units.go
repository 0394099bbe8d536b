package decimal

import (
	"math"
	"math/big"
	"math/bits"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// MaxDigits is the most digits that a decimal has.
const MaxDigits = 38

// power returns a power of ten, up to that of MaxDigits.
func power(n int) decimal128.Num { return decimal128.GetScaleMultiplier(n) }

// limit and lowest are the first numbers with too many digits.
var limit, lowest = power(MaxDigits), power(MaxDigits).Negate()

// fits reports whether units have at most MaxDigits digits. The sum of two that do may not fit in 128 bits, but what is left then has too
// many digits as well.
func fits(units decimal128.Num) bool { return units.Less(limit) && lowest.Less(units) }

// smallPlaces is the greatest power of ten that is small.
const smallPlaces = 18

// small reports whether units fit in an int64, as those of most amounts do.
func small(units decimal128.Num) bool { return units.HighBits() == int64(units.LowBits())>>63 }

// smallProduct returns a * b, which is at most 2^126 and so never has too many digits.
func smallProduct(a, b int64) decimal128.Num {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	return decimal128.New(int64(hi)-a>>63&b-b>>63&a, lo)
}

// smallQuotient returns a / by, with a half rounded away from zero. by is positive. ok is false if a has more than 62 bits and a sign.
func smallQuotient(a decimal128.Num, by int64) (_ int64, ok bool) {
	n := int64(a.LowBits())
	return (n + (by>>1 ^ n>>63) - n>>63) / by, small(a) && n+1<<62 >= 0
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
	case a.Less(b):
		return -1
	}
	return 1
}

// Add returns a + b. ok is false if the sum has too many digits. It is small enough to be inlined.
func Add(a, b decimal128.Num) (sum decimal128.Num, ok bool) {
	sum = a.Add(b)
	return sum, sum.Less(limit) && lowest.Less(sum)
}

// mulDiv returns a * b / c, with a half rounded away from zero. ok is false if the result has too many digits.
func mulDiv(a, b, c decimal128.Num) (_ decimal128.Num, ok bool) {
	negative := (a.HighBits() ^ b.HighBits() ^ c.HighBits()) < 0
	aHi, aLo := magnitude(a)
	bHi, bLo := magnitude(b)
	cHi, cLo := magnitude(c)
	if aHi|bHi|cHi == 0 { // most amounts; the long way takes ten times as long
		hi, lo := bits.Mul64(aLo, bLo)
		high, low, rest := divide(hi, lo, cLo)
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

// divide divides 128 bits by 64.
func divide(hi, lo, by uint64) (high, low, rest uint64) {
	if hi >= by {
		high, hi = hi/by, hi%by
	}
	low, rest = bits.Div64(hi, lo, by)
	return high, low, rest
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
		var rest uint64
		if hi, lo, rest = divide(hi, lo, power(from-to).LowBits()); rest != 0 {
			return decimal128.Num{}, ErrPlaces
		}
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
	if n := int64(units.LowBits()); small(units) && -exactInteger <= n && n <= exactInteger && places < len(exactPowers) {
		return float64(n) / exactPowers[places]
	}
	if places <= half {
		// The dividend is shifted to 127 bits and the divisor to 64, so the quotient has at least 63. Its last bit records a rest, and the
		// conversion rounds once.
		hi, lo := magnitude(units)
		up, by := bits.LeadingZeros64(hi)-1, power(places).LowBits()
		if hi == 0 {
			up += bits.LeadingZeros64(lo)
		}
		down := bits.LeadingZeros64(by)
		quotient, rest := bits.Div64(hi<<up|lo>>uint(64-up)|lo<<uint(up-64), lo<<up, by<<down)
		return math.Copysign(math.Ldexp(float64(quotient|min(rest, 1)), down-up), float64(units.HighBits()))
	}
	v, _ := strconv.ParseFloat(String(units, places), 64) //nolint:errcheck // its text is a number
	return v
}

// A float64 holds the integers up to exactInteger and these powers of ten exactly, so their division rounds once.
const exactInteger = 1 << 53

var exactPowers = [...]float64{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22}
