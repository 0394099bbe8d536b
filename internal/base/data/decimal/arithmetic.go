package decimal

import (
	"errors"
	"fmt"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/internal/base/data/purego"
)

// This file has the bodies of Decimal's methods. They are not generic, so that jobs compile them once, and the methods are small enough to
// be inlined.

// checked returns a sum, one of whose terms is first. It calls verify only if the sum is near the limit or beyond. verify is always
// verifySum: the compiler counts the call of a parameter as cheap, and that of a function as too much to inline Add.
func checked(sum, first decimal128.Num, t typed, verify func(sum, first decimal128.Num, t typed)) decimal128.Num {
	if sum.HighBits()+1<<62 < 0 {
		verify(sum, first, t)
	}
	return sum
}

func verifySum(sum, first decimal128.Num, t typed) {
	if !fits(sum) {
		overflow("%s + %s", String(first, t.places()), String(sum.Sub(first), t.places()))
	}
}

func of(whole int64, t typed) decimal128.Num {
	places := placesIn(t)
	if places <= smallPlaces {
		return smallProduct(whole, int64(power(places).LowBits()))
	}
	units, err := Rescale(decimal128.FromI64(whole), 0, places)
	if err != nil {
		overflow("%d", whole)
	}
	return units
}

func times(a decimal128.Num, n int64, t typed) decimal128.Num {
	if small(a) {
		return smallProduct(int64(a.LowBits()), n)
	}
	units, ok := mulDiv(a, decimal128.FromI64(n), power(0))
	if !ok {
		overflow("%s * %d", String(a, t.places()), n)
	}
	return units
}

func mulExact(a, b decimal128.Num, placesA, placesB, to int) decimal128.Num {
	from := placesA + placesB
	units, err := product(a, b, from, to)
	if err == nil {
		return units
	}
	factors := String(a, placesA) + " * " + String(b, placesB)
	if !errors.Is(err, ErrPlaces) {
		overflow("%s with %d places", factors, to)
	}
	advice := fmt.Sprintf("give MulExact a type with %d places, and round the final result with RoundDecimal", from)
	if from > MaxDigits {
		advice = fmt.Sprintf("the factors have %d places together, and a decimal has at most %d, so round a factor first with RoundDecimal", from, MaxDigits)
	}
	panic(fmt.Sprintf("%s is not a %s, and would have to be rounded: %s", factors, Name(to), advice))
}

func mul(a decimal128.Num, by Number, t typed) decimal128.Num {
	b, places := onStack(by).parts()
	if small(a) && small(b) && places <= smallPlaces {
		if q, ok := smallQuotient(smallProduct(int64(a.LowBits()), int64(b.LowBits())), int64(power(places).LowBits())); ok {
			return decimal128.New(q>>63, uint64(q))
		}
	}
	units, ok := mulDiv(a, b, power(places))
	if !ok {
		overflow("%s * %s", String(a, t.places()), String(b, places))
	}
	return units
}

func div(a decimal128.Num, by Number, t typed) decimal128.Num {
	b, places := onStack(by).parts()
	if b == (decimal128.Num{}) {
		panic(String(a, t.places()) + " is divided by zero")
	}
	units, ok := mulDiv(a, power(places), b)
	if !ok {
		overflow("%s / %s", String(a, t.places()), String(b, places))
	}
	return units
}

func round(from Number, t typed) decimal128.Num {
	units, places := onStack(from).parts()
	to := placesIn(t)
	rounded, ok := mulDiv(units, power(to), power(places))
	if !ok {
		overflow("%s with %d places", String(units, places), to)
	}
	return rounded
}

func toFloat(units decimal128.Num, t typed) float64 {
	places := placesIn(t)
	if n := int64(units.LowBits()); small(units) && -exactInteger <= n && n <= exactInteger && places < len(exactPowers) {
		return float64(n) / exactPowers[places]
	}
	return Float64(units, places)
}

// onStack hides n from escape analysis, which would otherwise allocate every Number whose method is called. That is safe for calling parts:
// the method is unexported, so every Number ends in Decimal.parts, which keeps no pointer. The pointer is a number only for a moment in
// which the stack can't move.
//
//go:nosplit
//go:nocheckptr
func onStack(n Number) Number {
	if purego.Enabled {
		return n
	}
	words := *(*struct{ table, data uintptr })(unsafe.Pointer(&n))
	return *(*Number)(unsafe.Pointer(&words))
}

// overflow panics as a result has too many digits.
func overflow(format string, args ...any) {
	panic(fmt.Sprintf(format, args...) + fmt.Sprintf(" has more than the %d digits of a decimal", MaxDigits))
}
